using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>The operation on the members of an ensemble.</summary>
internal static class VoterChanges
{
    private const int MaxName = 256;

    public static MeshConfiguration Apply(SetVoters operation, MeshConfiguration before)
    {
        var voters = operation.Experts;
        Change.Require(voters is { Count: <= EnsembleOptions.MaxK }, $"The voters must be a list of at most {EnsembleOptions.MaxK} experts.");
        Change.Require(voters.Distinct().Count() == voters.Count, "An expert is named twice.");
        foreach (var voter in voters)
            Change.Require(!before.Routing.Experts.Removed.Contains(voter), $"The expert '{voter}' is removed. Admit it again to give it a vote.");
        Change.Require(operation.Ensemble is not { } name || (name.Length is > 0 and <= MaxName && !name.Any(char.IsControl)),
            $"An ensemble's name must have 1 to {MaxName} printable characters.");
        Change.Require(operation.Ensemble != "mesh", "Name no ensemble to choose the voters of mesh.");
        return With(before, operation.Ensemble, [.. voters.OrderBy(voter => voter.Value, StringComparer.Ordinal)]);
    }

    /// <param name="ensemble">Null: the default one.</param>
    public static IReadOnlyList<ExpertId> Of(MeshConfiguration configuration, string? ensemble) =>
        ensemble is null ? configuration.Voters : configuration.EnsembleVoters.GetValueOrDefault(ensemble) ?? [];

    /// <inheritdoc cref="Of"/>
    public static MeshConfiguration With(MeshConfiguration before, string? ensemble, IReadOnlyList<ExpertId> voters) =>
        ensemble is null ? before.WithVoters(voters)
        : before.WithModels(before.Tunings, new Dictionary<string, IReadOnlyList<ExpertId>>(before.EnsembleVoters) { [ensemble] = voters });
}
