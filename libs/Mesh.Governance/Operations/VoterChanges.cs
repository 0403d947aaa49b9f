using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>The operation on the members of an ensemble.</summary>
internal static class VoterChanges
{
    public static MeshConfiguration Apply(SetVoters operation, MeshConfiguration before)
    {
        var voters = operation.Experts;
        if (VotedSettings.FaultOf(operation.Ensemble, voters) is { } fault)
            throw new ActRefusedException(ActCode.Invalid, fault);
        foreach (var voter in voters)
            Change.Require(!before.Routing.Experts.Removed.Contains(voter), $"The expert '{voter}' is removed. Admit it again to give it a vote.");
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
