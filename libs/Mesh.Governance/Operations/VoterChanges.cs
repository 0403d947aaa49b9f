using Mesh.Ensemble;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>The operation on the members of the default ensemble.</summary>
internal static class VoterChanges
{
    public static MeshConfiguration Apply(SetVoters operation, MeshConfiguration before)
    {
        var voters = operation.Experts;
        Change.Require(voters is { Count: <= EnsembleOptions.MaxK }, $"The voters must be a list of at most {EnsembleOptions.MaxK} experts.");
        Change.Require(voters.Distinct().Count() == voters.Count, "An expert is named twice.");
        foreach (var voter in voters)
            Change.Require(!before.Routing.Experts.Removed.Contains(voter), $"The expert '{voter}' is removed. Admit it again to give it a vote.");
        return before.WithVoters(voters.OrderBy(voter => voter.Value, StringComparer.Ordinal));
    }
}
