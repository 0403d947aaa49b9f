using System.Text.Json.Serialization.Metadata;

namespace Mesh.Governance.Acts;

/// <summary>Governance asks one router for its member's sums. It is signed by governance and stands in no ledger.</summary>
/// <param name="Governance">The name of the node that asks.</param>
/// <param name="Round">The hash of the proposal that started the round.</param>
/// <param name="Created">Unix time in seconds.</param>
public sealed record ContributionRequest(string Mesh, string Governance, string Router, string Round, long Created) : IAct<ContributionRequest>
{
    static string IAct<ContributionRequest>.Kind => "contribution-request";

    static JsonTypeInfo<ContributionRequest> IAct<ContributionRequest>.Json => GovernanceJson.Default.ContributionRequest;

    void IAct<ContributionRequest>.Check()
    {
        SignedAct.CheckHash<ContributionRequest>(Round);
        SignedAct.CheckTime<ContributionRequest>(Created);
    }
}

/// <summary>A router says which bytes are its contribution to a round. It is signed by the router.</summary>
/// <param name="Hash">SHA-256 of the bytes in hex.</param>
public sealed record ContributionStatement(string Mesh, string Router, string Round, string Hash) : IAct<ContributionStatement>
{
    static string IAct<ContributionStatement>.Kind => "contribution";

    static JsonTypeInfo<ContributionStatement> IAct<ContributionStatement>.Json => GovernanceJson.Default.ContributionStatement;

    void IAct<ContributionStatement>.Check()
    {
        SignedAct.CheckHash<ContributionStatement>(Round);
        SignedAct.CheckHash<ContributionStatement>(Hash);
    }
}
