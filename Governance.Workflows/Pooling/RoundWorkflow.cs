using Dapr.Workflow;
using Governance.Workflows.Orchestration;

namespace Governance.Workflows.Pooling;

/// <summary>
/// One round of learning together. It ends with a proposal of its pool; votes, canary and promotion or undo are those of any proposal. The first two steps change
/// nothing but artifacts, and the last two write one entry each under the round's own name, so any step may be repeated.
/// </summary>
internal sealed class RoundWorkflow : Workflow<string, string>
{
    public override async Task<string> RunAsync(WorkflowContext context, string round)
    {
        // 1. Collect the members' sums and check each.
        var collected = await context.CallActivityAsync<Collected>(nameof(CollectActivity), round, Steps.Retry);
        // 2. Try them on each member's held-out feedback, and store the pool of those who do no harm.
        var result = await context.CallActivityAsync<RoundResult>(nameof(TryPoolActivity), collected, Steps.Retry);
        // 3. Put the pool before people.
        result = await context.CallActivityAsync<RoundResult>(nameof(ProposePoolActivity), result, Steps.Retry);
        // 4. Say in the ledger who took part, who was left out, and why.
        return await context.CallActivityAsync<string>(nameof(RoundReportActivity), result, Steps.Retry);
    }
}

/// <param name="Why">A few words without a full stop.</param>
public sealed record Absence(string Member, string Why);

/// <param name="Round">The hash of the proposal that started it.</param>
/// <param name="Pool">The artifact with all contributions that passed the checks.</param>
public sealed record Collected(string Round, string Pool, IReadOnlyList<Absence> LeftOut);

/// <param name="Pool">The artifact to be proposed; null if there is none.</param>
public sealed record RoundResult(string Round, string? Pool, string Summary);
