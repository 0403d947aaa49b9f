using System.Text.Json.Serialization.Metadata;
using Mesh.Governance.Operations;

namespace Mesh.Governance.Acts;

/// <summary>Governance asks a router to try an operation on the checks. It is signed by governance and stands in no ledger.</summary>
/// <param name="Governance">The name of the node that asks.</param>
/// <param name="Version">Of the configuration that the router must have, at least.</param>
/// <param name="Created">Unix time in seconds.</param>
public sealed record CheckRequest(string Mesh, string Governance, Operation Operation, long Version, long Created) : IAct<CheckRequest>
{
    /// <summary>A router answers there with lines of <see cref="Checks.CheckReport"/>: its progress every second, and then the result.</summary>
    public const string Path = "chorus/checks";

    static string IAct<CheckRequest>.Kind => "check-request";

    static JsonTypeInfo<CheckRequest> IAct<CheckRequest>.Json => GovernanceJson.Default.CheckRequest;

    void IAct<CheckRequest>.Check() => SignedAct.CheckTime<CheckRequest>(Created);
}
