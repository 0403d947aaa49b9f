using Mesh.Contracts.Experts;
using Mesh.Serving.Answers;

namespace Mesh.Accounts.Usage;

/// <summary>What one request for text holds of its key's budget.</summary>
/// <param name="members">Of a consensus, with the model that it may escalate to. Otherwise 1.</param>
public sealed class Reservation(Budgets budgets, Charge charge, AnswerTally tally, int members) : IReservation
{
    private long _size;

    public bool TryReserve(AnswerRun run)
    {
        budgets.RequireRoom(charge, members * PromptOf(run.Plan, tally));
        _size = charge.Limit is null ? 0 : members * SizeOf(run, tally, isAlone: members == 1);
        // Extra samples are a gift, so a race gets smaller rather than wait or overshoot.
        if (run.Samples > 1 && _size > 0)
            _size *= run.Samples = (int)Math.Clamp((charge.IsAdmitted ? charge.Size : budgets.FreeOf(charge)) / _size, 1, run.Samples);
        if (!charge.IsAdmitted && !budgets.TryAdmit(charge, _size, Admission.Any))
            return false;
        run.AddObserver(tally);
        return true;
    }

    public Task WaitAsync(InferenceContext context) =>
        budgets.AdmitAsync(charge, _size, Admission.Any, context.Meter, context.TellOfWaitAsync, context.Cancellation);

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
