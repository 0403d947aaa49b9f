using System.Text.Json.Serialization;
using Mesh.Governance.Configurations;

namespace Mesh.Tool.Client;

/// <summary>A pool as <c>GET /mesh/status</c> shows it.</summary>
internal sealed record PoolAnswer(string Family, bool Default, IReadOnlyList<string> Experts, PoolPhaseAnswer Phase, PoolCanaryAnswer? Canary = null)
{
    private const int MostNames = 4;

    /// <summary>Its short hash and its first experts.</summary>
    [JsonIgnore]
    public string Text =>
        $"{PoolSettings.Short(Family)} ({string.Join(", ", Experts.Take(MostNames))}{(Experts.Count > MostNames ? $" and {Experts.Count - MostNames} more" : "")})";
}

internal sealed record PoolPhaseAnswer(bool Degraded, int ExpertsOnline, int Needed, int? Set = null, int? Effective = null)
{
    [JsonIgnore]
    public PhaseAnswer Answer => new(Set, Effective, ExpertsOnline, Needed, Degraded ? $"it needs {Needed} experts online but has {ExpertsOnline}" : null);
}

internal sealed record PoolCanaryAnswer(string Proposal);

internal sealed record PoolsAnswer(IReadOnlyList<PoolAnswer>? Pools = null);

/// <summary>The pools that a router has.</summary>
internal static class RouterPools
{
    public static async Task<IReadOnlyList<PoolAnswer>> ListAsync(GovernanceClient client, CancellationToken cancellationToken) =>
        (await client.GetAsync("mesh/status", AnswerJson.Default.PoolsAnswer, cancellationToken)).Pools ?? [];

    /// <summary>For what is shown beside governance's answer, which must not fail for it.</summary>
    public static async Task<IReadOnlyList<PoolAnswer>> ListOrNoneAsync(GovernanceClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await ListAsync(client, cancellationToken);
        }
        catch (ToolException)
        {
            return [];
        }
    }

    /// <summary>The pool in words; null for the default one, which goes without saying.</summary>
    public static async Task<string?> DescribeAsync(GovernanceClient client, string? family, CancellationToken cancellationToken) => family is null
        ? null
        : (await ListOrNoneAsync(client, cancellationToken)).FirstOrDefault(pool => pool.Family == family)?.Text ?? $"{PoolSettings.Short(family)} (no model of it is in the mesh)";
}
