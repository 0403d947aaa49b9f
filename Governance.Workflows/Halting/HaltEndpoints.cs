using Governance.Workflows.Errors;
using Governance.Workflows.Ledger;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Halting;

/// <param name="Reason">In the requester's words.</param>
/// <param name="Reached">Nodes that acknowledged it, where it came in here.</param>
public sealed record HaltView(string Id, string Requester, string Reason, long Time, IReadOnlyList<string>? Reached, IReadOnlyList<string>? Unreached)
{
    /// <summary>Those of the ledger, and those that this node has and the ledger does not yet.</summary>
    internal static IReadOnlyList<HaltView> Of(GovernanceState state, IMeshNode node, HaltOffice office) =>
    [
        .. state.Halts.Values.OrderBy(h => h.Index).Select(h => (h.Id, h.Act))
            .UnionBy(node.Acts.Halts.Select(note => SignedAct.Parse<HaltOrder>(note)).Where(h => !state.EndedHalts.Contains(h.Hash)).Select(h => (h.Hash, h.Act)), h => h.Item1)
            .Select(h => new HaltView(h.Item1, h.Act.Requester, h.Act.Reason, h.Act.Time, office.ToldOf(h.Item1)?.Reached, office.ToldOf(h.Item1)?.Unreached)),
    ];

    /// <summary>What a halt would undo and keep now, as lines for people. While the mesh is halted, what it has.</summary>
    internal static string[] EffectOf(GovernanceState state)
    {
        var (undo, keep) = state.IsUndoPending ? ("Is undoing", "Keeps") : state.IsHalted ? ("Undid", "Kept") : ("Will undo", "Will keep");
        var kept = state.History.Where(c => c.UndoneBy is null).Select(c => c.Proposal).Except(state.UndoneByHalt).Reverse();
        return [.. state.UndoneByHalt.Select(hash => Line(undo, hash)).DefaultIfEmpty($"{undo} nothing."),
            .. kept.Take(4).Select((hash, i) => i < 3 ? Line(keep, hash) : $"{keep} all earlier changes too.")];

        string Line(string verb, string hash) => $"{verb} {hash[..8]}: " + (state.History.Find(c => c.Proposal == hash) is { } c
            ? string.Join(' ', FieldChange.Between(c.Before, c.After).SelectMany(field => field.Sentences)) : "A change in its canary.");
    }
}

public sealed record HaltsView(bool Halted, IReadOnlyList<HaltView> Halts, IReadOnlyList<string> HaltEffect);

/// <summary><c>/governance/halt</c> and <c>/governance/resume</c>.</summary>
internal static class HaltEndpoints
{
    public static void MapHalts(this IEndpointRouteBuilder app)
    {
        // Signed, and needed most when the router is away.
        app.MapPost("/governance/halt", async (HttpRequest request, HaltOffice office) => TypedResults.Ok(await office.HaltAsync(await Notes.ReadAsync(request), CancellationToken.None)))
            .AllowAnonymous().AcceptsNote().WithTags("Halt")
                .WithSummary("Stops all answers, and undoes the last three changes to answers. For oncall and admin.").Refuses();
        app.MapPost("/governance/resume", async (HttpRequest request, HaltOffice office, CancellationToken cancellationToken) => TypedResults.Ok(await office.ResumeAsync(await Notes.ReadAsync(request), cancellationToken)))
            .AllowAnonymous().AcceptsNote().WithTags("Halt").WithSummary("Ends halts. Must be signed by two members who did not halt.").Refuses();
        app.MapGet("/governance/halt", Get).WithTags("Halt").WithSummary("Lists the active halts, and what a halt undoes and keeps.");
    }

    private static Ok<HaltsView> Get(GovernanceLedger ledger, IMeshNode node, HaltOffice office) =>
        TypedResults.Ok(new HaltsView(node.IsHalted || ledger.State.IsHalted, HaltView.Of(ledger.State, node, office),
            HaltView.EffectOf(ledger.State)));
}
