using Governance.Workflows.Errors;
using Governance.Workflows.Ledger;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Microsoft.AspNetCore.Http.HttpResults;

namespace Governance.Workflows.Proposals;

/// <summary><c>/governance/proposals</c>: acts come as signed notes, so that whoever carries them changes nothing.</summary>
internal static class ProposalEndpoints
{
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(60);

    public static void MapProposals(this IEndpointRouteBuilder app)
    {
        var group = app.MapGroup("/governance/proposals").WithTags("Proposals");
        group.MapPost("", ProposeAsync).AcceptsNote().WithSummary("Proposes a change. Returns once it is committed.").Refuses();
        group.MapGet("", ListAsync).WithSummary("Lists proposals, newest first. Can filter by status, or by the member whose vote is awaited.");
        group.MapGet("{hash}", GetAsync).WithSummary("Returns a proposal. With wait and after, waits for its next change.").Refuses();
        group.MapGet("{hash}/rollback", Operation (string hash, GovernanceLedger ledger) => RollbackEntries.Of(ledger.State, hash))
            .WithSummary("Returns the operation that undoes this change.").Refuses();
        group.MapPost("{hash}/votes", VoteAsync).AcceptsNote().WithSummary("Records a signed vote.").Refuses();
        group.MapPost("{hash}/withdrawal", WithdrawAsync).AcceptsNote().WithSummary("Withdraws a proposal. Must be signed by its proposer.").Refuses();
    }

    private static async Task<Accepted<ProposalReceipt>> ProposeAsync(HttpRequest request, ProposalOffice office, CancellationToken cancellationToken)
    {
        var receipt = await office.ProposeAsync(await Notes.ReadAsync(request), cancellationToken);
        return TypedResults.Accepted($"/governance/proposals/{receipt.Hash}", receipt);
    }

    private static async Task<Ok<ProposalList>> ListAsync(
        GovernanceLedger ledger, ProposalViews views, string? status, string? waiting_for, int? limit, CancellationToken cancellationToken)
    {
        var (state, shown) = (await ledger.RefreshAsync(cancellationToken), new List<ProposalView>());
        foreach (var view in views.List(state, status, waiting_for, limit ?? 100))
            shown.Add(await views.WithStoredChecksAsync(state, view, cancellationToken));
        return TypedResults.Ok(new ProposalList(shown));
    }

    /// <summary>Holds the answer back until the proposal's revision is above <paramref name="after"/>.</summary>
    private static async Task<Ok<ProposalView>> GetAsync(string hash, GovernanceLedger ledger, ProposalViews views, TimeProvider time, double? wait, long? after, CancellationToken cancellationToken)
    {
        var patience = double.IsFinite(wait ?? 0) ? TimeSpan.FromSeconds(Math.Clamp(wait ?? 0, 0, LongestWait.TotalSeconds)) : TimeSpan.Zero;
        using var deadline = new CancellationTokenSource(patience + TimeSpan.FromMilliseconds(1), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        while (true)
        {
            var state = await ledger.RefreshAsync(cancellationToken);
            var view = views.Of(state, hash);
            if (patience == TimeSpan.Zero || after is null || view.Revision > after || deadline.IsCancellationRequested)
                return TypedResults.Ok(await views.WithStoredChecksAsync(state, view, cancellationToken));
            try
            {
                await Task.Delay(ProposalViews.Period, time, either.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                // The wait is over: what there is is answered.
            }
        }
    }

    private static async Task<Ok<ProposalView>> VoteAsync(string hash, HttpRequest request, ProposalOffice office, CancellationToken cancellationToken) =>
        TypedResults.Ok(await office.VoteAsync(hash, await Notes.ReadAsync(request), cancellationToken));

    private static async Task<Ok<ProposalView>> WithdrawAsync(string hash, HttpRequest request, ProposalOffice office, CancellationToken cancellationToken) =>
        TypedResults.Ok(await office.WithdrawAsync(hash, await Notes.ReadAsync(request), cancellationToken));
}
