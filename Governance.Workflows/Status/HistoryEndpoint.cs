using System.Text.Json;
using Governance.Workflows.Ledger;
using Governance.Workflows.Proposals;
using Mesh.Governance;
using Mesh.Governance.Configurations;
using Mesh.Governance.Members;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Status;

/// <summary>A version of the configuration.</summary>
/// <param name="Id">Of its entry.</param>
/// <param name="Time">Unix ms.</param>
public sealed record VersionView(
    string Id, long Index, long Version, Stage Stage, long Time, string? Proposal, string? Halt, string? Proposer, string? Reason,
    IReadOnlyList<VoteView>? Votes, MeshConfiguration Before, MeshConfiguration After, Operation? Operation, string? Outcome)
{
    public IReadOnlyList<FieldChange> Diff => FieldChange.Between(Before, After);

    public string? Affects => Stage == Stage.Promoted && Operation is { } done ? new Change(done, Before, After).BlastRadius.Text : null;
}

public sealed record HistoryView(IReadOnlyList<VersionView> History, IReadOnlyList<EventView> Events);

/// <summary><c>GET /governance/history</c>.</summary>
internal static class HistoryEndpoint
{
    private const int Most = 200, Usual = 50;

    public static async Task<Ok<HistoryView>> GetAsync(GovernanceLedger ledger, int? limit, CancellationToken cancellationToken)
    {
        var state = await ledger.RefreshAsync(cancellationToken);
        var count = Math.Clamp(limit ?? Usual, 1, Most);
        var shown = ledger.View.Versions.TakeLast(count + 1).ToArray();
        var history = new List<VersionView>();
        MeshConfiguration? before = null;
        foreach (var (_, index, machines) in shown)
        {
            var entry = (await ledger.Log.ReadEntryAsync(index, cancellationToken))!;
            if (entry.Type == EntryTypes.Configuration && before is not null)
                history.Add(View(state, entry, index, before, machines));
            before = StatusEndpoints.Read(entry) with { Machines = machines };
        }
        history.Reverse();
        return TypedResults.Ok(new HistoryView(history, HistoryEvents.Of(ledger.View, count)));
    }

    private static VersionView View(GovernanceState state, Mesh.Ledger.Entries.LedgerEntry entry, long index, MeshConfiguration before, IReadOnlyList<Machine>? machines)
    {
        var body = entry.Body.Deserialize(GovernanceJson.Default.ConfigurationBody)!;
        var proposal = body.Proposal is { } hash ? state.Proposals.GetValueOrDefault(hash) : null;
        // Only versions of earlier formats change machines. Those that came and went since the version before are no part of this change.
        if (body.Stage is not (Stage.Joined or Stage.Revoked))
            before = before with { Machines = machines };
        return new(
            entry.Id, index, body.Configuration.Version, body.Stage, entry.Time, body.Proposal, body.Halt, proposal?.Act.Proposer, proposal?.Act.Reason,
            proposal is null ? null : VoteView.AllOf(proposal), before, body.Configuration with { Machines = machines },
            proposal?.Act.Operation, body.Stage == Stage.Undone ? proposal?.Reason : null);
    }
}
