using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Tiers;

namespace Mesh.Governance.Operations;

/// <summary>What a change can break, at most.</summary>
/// <param name="Experts">Names of the experts it is about; empty for none in particular.</param>
/// <param name="SessionsShare">Of the sessions that are answered otherwise once all have it; its canary has the policy's share.</param>
/// <param name="Nodes">Nodes that take the new version.</param>
/// <param name="Text">The same in a sentence.</param>
public sealed record BlastRadius(IReadOnlyList<string> Experts, double SessionsShare, int Nodes, string Text)
{
    internal static BlastRadius Of(Change change, bool isRollback = false)
    {
        // The texts of grants and fleets tell a direction, which a rollback may reverse.
        if (change.Operation is Rollback { Original: var original } && Of(change with { Operation = original }, isRollback: true) is var same)
            return original is GrantOperation or FleetOperation ? same with { Text = "The users or the fleet named above, at once." } : same;
        if (change.Operation is SetVoters voters)
            return new([.. voters.Experts.Select(id => id.Value)], 1, change.After.Nodes.Count,
                $"The model {voters.Ensemble ?? "mesh"}: all sessions at once; {change.After.Nodes.Count} nodes.");
        if (change.Operation is TuneModels or EndTrial)
            return OfSettings(change);
        if (change.Operation is FleetOperation fleet)
            return new([], fleet is RevokeFleet or RemoveFleetKey ? 1 : 0, change.After.Nodes.Count,
                $"{FleetChanges.ReachOf(fleet)}; {change.After.Nodes.Count} nodes.{FleetChanges.WarningOf(change)}");
        if (change.Operation is GrantOperation grant)
            return new([], 0, change.After.Nodes.Count, $"{GrantChanges.EffectOf(grant, change.After)}; {change.After.Nodes.Count} nodes.");
        if (change.Operation is CreateModel or RemoveModel)
            return new([], 0, change.After.Nodes.Count, $"Only those who ask for this model by its name; {change.After.Nodes.Count} nodes.");
        string[] experts = change.Operation switch
        {
            QuarantineExpert o => [o.Expert.Value],
            ReleaseExpert o => [o.Expert.Value],
            AdmitExpert o => [o.Spec.Id.Value],
            RemoveExpert o => [o.Expert.Value],
            SetReplicas o => [o.Expert.Value],
            SetExamples o => [o.Expert.Value],
            _ => [],
        };
        var pool = (change.Operation as PoolOperation)?.Pool;
        var share = change.Before.Routing == change.After.Routing && (pool is null || !change.IsDeployed)
            && MemoryChanges.HashesOf(change.Operation) is null && change.Operation is not SetRateLimit { Key: null } ? 0 : 1.0;
        var all = pool is null ? "Everybody's answers" : $"The pool {PoolSettings.Short(pool)} only";
        var nodes = change.IsDeployed ? change.After.Nodes.Count : 0;
        var tried = !isRollback && TierTable.NeedsCanary(change.Operation)
            ? FormattableString.Invariant($"first {change.Before.Policy.CanaryShare:P1} of the sessions, then all") : "all sessions at once";
        return new(experts, share, nodes,
            !change.IsDeployed ? "Nobody's answers."
            : (SecurityChanges.ReachOf(change.Operation) ?? LabelChanges.ReachOf(change.Operation) ?? MemoryChanges.ReachOf(change.Operation)) is { } reached
                ? $"{reached}, at all routers at once; {nodes} nodes."
            : change.Operation is SetAlone ? $"Users of own machines that cannot reach the home; {nodes} nodes."
            : share == 0 ? $"Nobody's answers; {nodes} nodes apply the new members or rules."
            : $"{(experts.Length == 0 ? all : $"Everybody whose answers use {string.Join(", ", experts)}")}: {tried}; {nodes} nodes.");
    }

    private static BlastRadius OfSettings(Change change)
    {
        var settings = TrialSetting.Between(change.Before, change.After).ToArray();
        var experts = settings.Select(setting => setting.Expert).OfType<ExpertId>().Distinct().ToArray();
        var nodes = change.After.Nodes.Count;
        return new([.. experts.Select(id => id.Value)], 1, nodes,
            $"Only {string.Join(", ", settings.Select(setting => setting.Name))}: all sessions at once; {nodes} nodes. "
            + TuningChanges.EffectOf(change, experts));
    }
}
