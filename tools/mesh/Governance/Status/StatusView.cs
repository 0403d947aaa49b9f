using Mesh.Governance.Members;
using Mesh.Tool.Client;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Texts;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Mesh.Tool.Governance.Status;

/// <summary>The state of governance for people.</summary>
internal static class StatusView
{
    public static IRenderable Of(StatusAnswer status, IReadOnlyList<ProposalAnswer> open, IReadOnlyList<PoolAnswer> pools, DateTimeOffset now)
    {
        var grid = Tables.Grid();
        Tables.Row(grid, "mesh", $"{status.Mesh}, configuration {status.Version}");
        Tables.Row(grid, "lease", status.Lease + (status.LeaseRemainingMs is { } left ? $", {left / 1000:0.#} s left" : ""));
        Tables.Row(grid, "quorum", $"{status.Quorum.Needed} of {status.Quorum.Witnesses.Count}; {status.Quorum.Committed} of {status.Quorum.Size} entries are committed");
        Tables.Row(grid, "phase", Phase(status.Phase));
        Tables.Row(grid, "halted", status.Halts.Count == 0 ? "no" : "YES");
        foreach (var halt in status.Halts)
            Tables.Row(grid, "", $"{Plain.Short(halt.Id)} by {halt.Requester}, {DateTimeOffset.FromUnixTimeSeconds(halt.Time):u}: {halt.Reason}"
                + (halt.Unreached is { Count: > 0 } unreached ? $"; not reached: {string.Join(", ", unreached)}" : ""));
        foreach (var domain in status.Locked ?? [])
            Tables.Row(grid, "read-only", $"{domain.Domain}, since {Plain.Short(domain.Proposal)} was rejected");
        foreach (var node in status.Nodes.Where(n => n.UnreadEntries > 0))
            Tables.Row(grid, "behind",
                $"{node.Name} has not read {node.UnreadEntries} of the entries and may accept revoked machines. If this lasts, check its log.");
        var parts = new List<IRenderable> { grid, Nodes(status, now) };
        if (status.Fleets is [_, ..] fleets)
            parts.Add(Fleets(fleets));
        if (status.Replicas is [_, ..] replicas)
            parts.Add(Replicas(replicas));
        if (pools.Count > 1)
            parts.Add(Pools(pools));
        if (open.Count > 0)
            parts.Add(ProposalView.List(open, now.ToUnixTimeSeconds()));
        return new Rows(parts);
    }

    public static string Phase(PhaseAnswer? phase) => phase switch
    {
        null or { Current: null } => "not in use",
        { Degraded: { Length: > 0 } degraded } => $"{phase.Current}, degraded: {degraded}",
        { Threshold: { } needed } => $"{phase.Current}, {phase.Experts} experts online, {needed} needed",
        _ => $"{phase.Current}",
    };

    public static Table Fleets(IEnumerable<Fleet> fleets)
    {
        var table = Tables.Table("fleet", "role", "format", "keys");
        foreach (var fleet in fleets)
            table.AddRow(Tables.Cells(fleet.Name, fleet.Role.ToString().ToLowerInvariant(), $"{fleet.Format}", string.Join(' ', fleet.Keys)));
        return table;
    }

    /// <summary>One row for those that are alike, since a fleet may have hundreds.</summary>
    private static Table Replicas(IReadOnlyList<FleetReplicaAnswer> replicas)
    {
        var table = Tables.Table("fleet", "replicas", "configuration", "halted");
        foreach (var (alike, count) in replicas.CountBy(replica => replica with { Name = "" }))
            table.AddRow(Tables.Cells(alike.Fleet, $"{count}", $"{alike.Configuration}", alike.Halted ? "YES" : "no"));
        return table;
    }

    private static Table Pools(IReadOnlyList<PoolAnswer> pools)
    {
        var table = Tables.Table("pool", "default", "phase", "canary");
        foreach (var pool in pools)
            table.AddRow(Tables.Cells(pool.Text, pool.Default ? "yes" : "no", Phase(pool.Phase.Answer), Plain.Short(pool.Canary?.Proposal ?? "-")));
        return table;
    }

    private static Table Nodes(StatusAnswer status, DateTimeOffset now)
    {
        var table = Tables.Table("node", "kind", "reached", "configuration", "lease", "halted", "cosigned");
        foreach (var node in status.Nodes)
        {
            var cosigned = status.Quorum.Witnesses.FirstOrDefault(w => w.Name == node.Name)?.Cosigned;
            table.AddRow(Tables.Cells(
                node.Name, node.Kind, node.Reachable ? "yes" : "NO", node.Configuration is { } version ? $"{version}" : "-", node.Lease ?? "-", node.Halted ? "YES" : "no",
                cosigned is { } time ? $"{Durations.Text(now - DateTimeOffset.FromUnixTimeMilliseconds(time))} ago" : "never"));
        }
        return table;
    }
}
