using Mesh.Contracts.Experts;
using Mesh.Pools;
using Mesh.Serving;
using Mesh.Serving.Answers;

namespace Router.Api.Features.Usage;

/// <summary>
/// Reserves the most that a planned answer can cost, before it takes a place in a queue.
/// It never waits, because the request holds its model, whose memory a request with a reservation may need.
/// </summary>
internal sealed class BudgetFilter(Budgets budgets) : IAnswerFilter
{
    /// <summary>Set by the <see cref="CountingServer"/>. Null for the router's own questions.</summary>
    public AsyncLocal<CountedAnswer?> Current { get; } = new();

    public async Task RunAsync(AnswerRun run, IAnswerSink sink, AnswerStep next, CancellationToken cancellationToken)
    {
        if (Current.Value is var (charge, tally, members) && run.Plan.Request.Canary is null)
        {
            budgets.RequireRoom(charge, members * PromptOf(run.Plan, tally));
            var size = charge.Limit is null ? 0 : members * SizeOf(run, tally, isAlone: members == 1);
            // Extra samples are a gift, so a race gets smaller rather than wait or overshoot.
            if (run.Samples > 1 && size > 0)
                size *= run.Samples = (int)Math.Clamp((charge.IsAdmitted ? charge.Size : budgets.FreeOf(charge)) / size, 1, run.Samples);
            if (!charge.IsAdmitted && !budgets.TryAdmit(charge, size, Admission.Any))
                throw new BudgetReservedException(size);
            run.AddObserver(tally);
        }
        await next(run, sink, cancellationToken);
    }

    private static long PromptOf(AnswerPlan plan, AnswerTally tally) =>
        plan.ForServers is null ? plan.Prompts.Sum(prompt => (long)prompt.Length) : tally.PromptBytes / AnswerTally.BytesPerToken;

    /// <summary>An answer ends with the context, unless that slides. Other members of a consensus may have a longer one.</summary>
    private static long SizeOf(AnswerRun run, AnswerTally tally, bool isAlone)
    {
        var (plan, options) = (run.Plan, run.Routing.Current.Options);
        if (plan.ForServers is not null)
            return tally.PromptBytes + (long)plan.Prompts.Length * plan.Settings.Candidates * plan.MaxTokens;
        var slides = (plan.Settings.Ensemble?.Over(options) ?? options).SlideAnchor is not null;
        var window = isAlone && !slides && ContextWindow.Of(run.Model.Cards) is > 0 and var length ? length : int.MaxValue;
        return plan.Prompts.Sum(prompt => prompt.Length + (long)plan.Settings.Candidates * Math.Min(plan.MaxTokens, window));
    }
}

/// <summary>The request must give its model back, and wait until it may use <paramref name="size"/> tokens.</summary>
internal sealed class BudgetReservedException(long size) : Exception
{
    public long Size => size;
}

/// <param name="Members">Of a consensus, with the model that it may escalate to. Otherwise 1.</param>
internal sealed record CountedAnswer(Charge Charge, AnswerTally Tally, int Members);
