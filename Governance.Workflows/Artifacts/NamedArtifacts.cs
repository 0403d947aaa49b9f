using Mesh.Governance.Operations;
using Mesh.Governance.State;

namespace Governance.Workflows.Artifacts;

/// <summary>The artifacts that stay when others make room.</summary>
internal static class NamedArtifacts
{
    /// <summary>What proposals ask for, what is or was in force, checks and their results, and what runs of self-improvement still need.</summary>
    public static HashSet<string> Of(GovernanceState state)
    {
        var asked = state.Proposals.Values.Select(p => (p.Act.Operation as SetGate)?.Hash ?? (p.Act.Operation as SetPool)?.Hash);
        var checks = state.Proposals.Values.Select(p => p.CheckReport ?? (p.IsClosed ? null : (p.Act.Operation as AddChecks)?.Hash))
            .Concat(state.Checks.Select(set => set.Hash));
        var configured = state.History.SelectMany(c => new[] { c.Before, c.After }).Append(state.Configuration!)
            .SelectMany(c => c.Gates().Append(c.Routing.Learning?.Pool));
        var running = state.SelfRuns.Values.Where(r => !r.IsEnded).SelectMany(r => r.Steps).Select(s => s.Act.Artifact);
        return [.. asked.Concat(checks).Concat(configured).Concat(running).OfType<string>()];
    }
}
