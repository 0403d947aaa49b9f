using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Metering;
using Mesh.Pools.Queueing;
using Mesh.Serving.Answers;

namespace Mesh.Serving.Running;

/// <summary>Has a source write one choice, and passes the source's events on to the reader.</summary>
/// <param name="outlet">Null where the answer is sent whole.</param>
internal sealed class ChoiceWriter(
    IAnswerSource source, Completion completion, CompletionChoice choice, QueueSlot slot, IChoiceOutlet? outlet, TimeProvider time)
{
    private int _charged;

    public CompletionChoice Choice => choice;

    /// <summary>Asks each observer of the answer who listens to this choice.</summary>
    public IChoiceObserver[] Observe(IEnumerable<IAnswerObserver> observers) => [.. observers.Select(one => one.Observe(completion, choice)).OfType<IChoiceObserver>()];

    public async Task WriteWholeAsync(AnswerRun run, CancellationToken cancellationToken)
    {
        choice.Reason = new(run, completion.IsOfAdmin);
        if (run.Plan.Settings.Echo)
        {
            using (run.Model.Meter.Measure(RequestPhase.Read))
                await source.EchoAsync(run, choice, cancellationToken);
            if (run.Plan.MaxTokens == 0)
                choice.EndCut();
            await SendAsync(new(choice), cancellationToken);
        }
        if (choice.Finish == FinishReason.None)
            await WriteAsync(run, [.. Observe(run.Observers), choice.Reason], run.Plan.MaxTokens, isLast: true, cancellationToken);
    }

    /// <returns>The part's text.</returns>
    public async Task<string> WritePartAsync(AnswerRun run, string question, IChoiceObserver[] observers, int maxTokens, bool isLast, CancellationToken cancellationToken)
    {
        var part = new WrittenPart(question) { Reason = new(run, completion.IsOfAdmin) };
        choice.BeginPart(part, run);
        await SendAsync(new(choice), cancellationToken);
        if (choice.Finish == FinishReason.None)
            await WriteAsync(run, [.. observers, part.Reason], maxTokens, isLast, cancellationToken);
        return choice.PartText;
    }

    private async Task WriteAsync(AnswerRun run, IChoiceObserver[] observers, int maxTokens, bool isLast, CancellationToken cancellationToken)
    {
        var request = new ChoiceRequest(run, completion, choice, new ChoiceObservers(observers, run), maxTokens, isLast) { Slot = slot };
        // A later part and a continued stream read their prompts in the middle of the answer.
        if (outlet is not null && run.Plan is { Settings.ShowsProgress: true, Request.Begun: null } && choice.Parts.Count <= 1)
            request = request with { OnProgress = (progress, token) => outlet.WriteProgressAsync(new(choice, progress), token) };
        using var reading = run.Model.Meter.Measure(RequestPhase.Read);
        await using var events = source.WriteAsync(request, cancellationToken).GetAsyncEnumerator(cancellationToken);
        if (!await events.MoveNextAsync())
            return;
        if (completion.FirstTokenAt == 0)
            completion.FirstTokenAt = time.GetTimestamp();
        using var writing = run.Model.Meter.Measure(RequestPhase.Write);
        do
            await SendAsync(events.Current, cancellationToken);
        while (await events.MoveNextAsync());
    }

    private ValueTask SendAsync(AnswerEvent.Grown grown, CancellationToken cancellationToken)
    {
        // Only another server's answer tells how long its prompt was.
        var served = choice.TokenCount + choice.ServerPromptTokens;
        slot.Charge(served - _charged);
        _charged = served;
        return outlet?.WriteAsync(grown, cancellationToken) ?? default;
    }
}
