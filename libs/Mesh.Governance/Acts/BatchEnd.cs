using System.Text.Json.Serialization.Metadata;

namespace Mesh.Governance.Acts;

/// <summary>A router's report of an ended batch, for the notifications. It stands in no ledger. Times are in seconds.</summary>
public sealed record BatchEnd(
    string Mesh, string Router, string Id, string Status, string User, int Total, int Completed, int Failed, long Ended, int Seconds)
    : IAct<BatchEnd>
{
    static string IAct<BatchEnd>.Kind => "batch-end";

    static JsonTypeInfo<BatchEnd> IAct<BatchEnd>.Json => GovernanceJson.Default.BatchEnd;

    void IAct<BatchEnd>.Check() => SignedAct.CheckTime<BatchEnd>(Ended);
}
