using Governance.Workflows.Errors;
using Governance.Workflows.Halting;
using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Governance.Workflows.Witnessing;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.Phases;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;
using Mesh.Ledger.Leases;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Status;

/// <param name="Cosigned">Unix ms of its last cosignature; null: none yet.</param>
public sealed record QuorumMember(string Name, NodeKind Kind, long? Cosigned);

/// <param name="Size">Entries.</param>
/// <param name="Committed">Entries that a majority of witnesses has seen.</param>
/// <param name="Fault">Why witnesses that are reached do not commit, and what to do; null: they do.</param>
public sealed record QuorumView(int Needed, long Size, long Committed, IReadOnlyList<QuorumMember> Witnesses, string? Fault);

/// <param name="Threshold">Experts that the phase takes.</param>
/// <param name="Degraded">Why another one is in effect.</param>
public sealed record PhaseView(int Current, int Effective, int Experts, int Threshold, string? Degraded);

/// <param name="Configuration">The version that it runs.</param>
/// <param name="UnreadEntries">Committed entries that a router or worker has not read; it may accept machines that they revoke.</param>
public sealed record NodeView(string Name, NodeKind Kind, bool Reachable, long? Configuration, bool Halted, LeaseState? Lease, long? UnreadEntries = null)
{
    internal static NodeView Of(MeshNode node, NodeStatus? status, long committed) => status is null ? new(node.Name, node.Kind, false, null, false, null)
        : new(node.Name, node.Kind, true, status.Configuration, status.Halted, status.Lease,
            node.Kind == NodeKind.Governance ? null : Math.Max(0, committed - (status.Entries ?? 0)));
}

/// <summary>A fleet's replica that has reported lately.</summary>
/// <param name="Configuration">The version that it runs.</param>
/// <param name="Format">The highest data format that it reads.</param>
public sealed record ReplicaView(string Fleet, string Name, long Configuration, bool Halted, int Format);

/// <param name="Proposal">The rejected one.</param>
public sealed record LockView(Domain Domain, string Proposal);

/// <param name="Log">The log's verifier key.</param>
/// <param name="Version">Of the newest configuration.</param>
/// <param name="Lease">This node's.</param>
/// <param name="Canary">The proposal that is tried.</param>
public sealed record GovernanceStatus(
    string Mesh, string Log, long Version, LeaseState Lease, long LeaseRemainingMs, QuorumView Quorum, PhaseView? Phase, bool Halted, IReadOnlyList<HaltView> Halts, int OpenProposals,
    string? Canary, IReadOnlyList<LockView> Locked, IReadOnlyList<NodeView> Nodes, IReadOnlyList<Fleet>? Fleets = null,
    IReadOnlyList<ReplicaView>? Replicas = null, IReadOnlyList<string>? HaltEffect = null);

public sealed record MemberView(string Name, string Key, IReadOnlyList<Role> Roles);

public sealed record ClassifyRequest(string Text);

/// <param name="Advice">Always true: the tier follows from the typed operation.</param>
public sealed record ClassifyAnswer(Tier Tier, Domain Domain, IReadOnlyList<string> Reasons, bool Advice);

/// <summary>What is in force, and since when.</summary>
internal static class StatusEndpoints
{
    public static void MapGovernanceStatus(this IEndpointRouteBuilder app)
    {
        var group = app.MapGroup("/governance").WithTags("Governance");
        group.MapGet("status", StatusAsync).WithSummary("Returns the lease, quorum, nodes, halts and work in progress.").Refuses();
        group.MapGet("read-only", (GovernanceLedger ledger) => TypedResults.Ok(ledger.State.Locked.Keys.ToArray()))
            .WithSummary("Lists the domains that a rejection has made read-only.");
        group.MapGet("configuration", ConfigurationAsync).WithSummary("Returns the latest configuration, with the joined machines unless machines=false.").Refuses();
        group.MapGet("configuration/{version:long}", VersionAsync).WithSummary("Returns one version of the configuration.").Refuses();
        group.MapGet("members", (GovernanceLedger ledger) => TypedResults.Ok(ledger.State.Configuration!.Members.Select(m => new MemberView(m.Name, m.Key, m.Roles))))
            .WithSummary("Lists the members and their roles.");
        group.MapGet("history", HistoryEndpoint.GetAsync).WithSummary("Lists versions of the configuration, newest first, each with its previous values.").Refuses();
        group.MapPost("classify", Classify).WithSummary("Returns the tier of a free text, which is always the highest. Advisory only.").Refuses();
    }

    private static async Task<Ok<GovernanceStatus>> StatusAsync(
        GovernanceLedger ledger, Cosigning cosigning, MeshNodes nodes, FleetReplicas replicas, HaltOffice halts, IMeshNode node, CancellationToken cancellationToken)
    {
        var state = await ledger.RefreshAsync(cancellationToken);
        var (configuration, committed) = (state.Configuration!, ledger.Committed);
        var seen = (await nodes.StatusesAsync(cancellationToken)).ToDictionary(n => n.Name, n => n.Status);
        var cosigned = cosigning.Witnesses.ToDictionary(w => w.Name, w => w.Seen);
        return TypedResults.Ok(new GovernanceStatus(
            configuration.Mesh, state.Log, configuration.Version, node.Lease, seen.GetValueOrDefault(node.Name)?.LeaseRemainingMs ?? 0,
            new(cosigning.QuorumOfNow, ledger.Log.Size, ledger.Committed, [.. configuration.Nodes.Select(n => new QuorumMember(n.Name, n.Kind, cosigned.TryGetValue(n.Name, out var at) ? at * 1000 : null))], ledger.Fault),
            await PhaseAsync(configuration, nodes, cancellationToken), node.IsHalted || state.IsHalted, HaltView.Of(state, node, halts),
            state.Unfinished.Count(h => state.Proposals[h].Status == ProposalStatus.Open), configuration.Canary?.Proposal,
            [.. state.Locked.Select(l => new LockView(l.Key, l.Value))],
            [.. configuration.Nodes.Select(n => NodeView.Of(n, seen[n.Name], committed))], configuration.Fleets,
            configuration.Fleets?.SelectMany(f => replicas.Of(f.Name)
                .Select(r => new ReplicaView(f.Name, r.Replica, r.Runs, r.Halted, DataFormat.Current))).ToArray(),
            HaltView.EffectOf(state)));
    }

    private static async Task<PhaseView?> PhaseAsync(MeshConfiguration configuration, MeshNodes nodes, CancellationToken cancellationToken)
    {
        if (configuration.Routing.Phase is not { } phase || await nodes.ExpertsOnlineAsync(null, cancellationToken) is not { } online)
            return null;
        var status = PhaseTable.Of(phase, configuration.Policy.PhaseThresholds, online);
        return new(phase, status.Effective ?? phase, online, status.Needed, status.Reason);
    }

    private static async Task<Ok<MeshConfiguration>> ConfigurationAsync(GovernanceLedger ledger, bool? machines, CancellationToken cancellationToken)
    {
        var configuration = (await ledger.RefreshAsync(cancellationToken)).Configuration!;
        return TypedResults.Ok(configuration.Shown(machines));
    }

    private static async Task<Ok<MeshConfiguration>> VersionAsync(long version, GovernanceLedger ledger, CancellationToken cancellationToken)
    {
        if (version == 1)
            return TypedResults.Ok(Read(await ledger.Log.ReadEntryAsync(0, cancellationToken)));
        var found = ledger.View.Versions.FirstOrDefault(v => v.Version == version);
        return found.Version == version
            ? TypedResults.Ok(Read(await ledger.Log.ReadEntryAsync(found.Index, cancellationToken)) with { Machines = found.Machines })
            : throw new ActRefusedException(ActCode.NotFound, $"There is no version {version}.");
    }

    internal static MeshConfiguration Read(Mesh.Ledger.Entries.LedgerEntry? entry) =>
        System.Text.Json.JsonSerializer.Deserialize(entry!.Body.GetProperty("configuration"), Mesh.Governance.GovernanceJson.Default.MeshConfiguration)!;

    /// <summary>Text has no tier: only what is proposed as a typed operation has one, so any text counts as what needs the most care.</summary>
    internal static Ok<ClassifyAnswer> Classify(ClassifyRequest _) => TypedResults.Ok(
        new ClassifyAnswer(Tier.DeployMajor, Domain.None, ["Only a typed operation has a tier of its own; free text counts as the highest."], true));
}
