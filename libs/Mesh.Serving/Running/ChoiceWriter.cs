using Mesh.Ensemble.TokenLoop;
using Mesh.Grammar.Tokens;
using Mesh.Pools.Queueing;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Running;

/// <summary>Gives one choice token after token until it has ended: from one run of the token loop, or from one for each part of the question.</summary>
/// <param name="outlet">Null where the answer is sent whole.</param>
internal sealed class ChoiceWriter(Completion completion, CompletionChoice choice, StreamOutlet? outlet, TimeProvider time, ILogger log)
{
    private readonly AnswerEvent.Grown _grown = new(choice);
    private bool _wasCut;

    /// <param name="plan">Of the whole answer, or of its first part.</param>
    /// <param name="later">Null where there are no parts.</param>
    public async Task WriteAsync(AnswerPlan plan, LaterParts? later, CancellationToken cancellationToken)
    {
        if (plan.Settings.Echo && !await EchoAsync(plan, cancellationToken))
            return;
        var observers = plan.Observers.Select(one => one.Observe(completion, choice)).ToList();
        if (later is null)
        {
            await GenerateAsync(plan, observers, plan.MaxTokens, isLast: true, cancellationToken);
            return;
        }
        var answers = new List<string>();
        await WritePartAsync(plan, observers);
        observers = observers[..later.Whole.Observers.Length];
        while (choice.Finish == FinishReason.None)
            await later.Route(answers, next => WritePartAsync(next, observers.Concat(next.Observers.Select(one => one.Observe(completion, choice)))), cancellationToken);

        async Task WritePartAsync(AnswerPlan part, IEnumerable<IChoiceObserver?> listeners)
        {
            var (written, left) = (new WrittenPart(later.Questions[answers.Count]), plan.MaxTokens - choice.TokenCount);
            choice.BeginPart(written, part);
            await (outlet?.WriteAsync(_grown, cancellationToken) ?? default);
            if (choice.Finish == FinishReason.None)
                await GenerateAsync(part, listeners.Append(written), later.Budget(answers.Count, left), answers.Count == later.Questions.Count - 1, cancellationToken);
            answers.Add(choice.PartText);
        }
    }

    private static BackgroundPace? PaceOf(AnswerPlan plan) => plan.Settings.Kind == RequestKind.Background ? plan.Model.Pool.Queue.Background : null;

    private int[] PromptOf(AnswerPlan plan) => plan.Prompts[choice.Index / plan.Settings.Candidates];

    /// <returns>Whether tokens are to follow.</returns>
    private async Task<bool> EchoAsync(AnswerPlan plan, CancellationToken cancellationToken)
    {
        choice.Echo(PromptOf(plan), plan.Settings.LogProbabilities is null ? null : await ScoreAsync(plan, cancellationToken));
        if (plan.MaxTokens == 0)
            choice.EndCut();
        await (outlet?.WriteAsync(_grown, cancellationToken) ?? default);
        return plan.MaxTokens > 0;
    }

    /// <param name="isLast">The choice ends with this run. Otherwise it ends only at a stop string or at the limit of the whole answer.</param>
    private async Task GenerateAsync(AnswerPlan plan, IEnumerable<IChoiceObserver?> listeners, int maxTokens, bool isLast, CancellationToken cancellationToken)
    {
        var (pool, pace, observer) = (plan.Model.Pool, PaceOf(plan), new ChoiceObservers([.. listeners.OfType<IChoiceObserver>()]));
        await foreach (var drawn in pool.Loop.RunAsync(RequestFor(plan, maxTokens, pace, observer), cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();   // whatever the loop makes of it
            if (!isLast && drawn.Finish == FinishReason.Stop)
                return;
            var endsPart = !isLast && drawn.Finish == FinishReason.Length && choice.TokenCount + 1 < plan.MaxTokens;
            var token = endsPart ? drawn with { Finish = FinishReason.None } : drawn;
            _wasCut |= endsPart;
            if (token.TakenBack > 0)
                choice.TakeBack(token.TakenBack);
            else
            {
                choice.Add(token);
                if (completion.FirstTokenAt == 0)
                    completion.FirstTokenAt = time.GetTimestamp();
                if (pace is null)
                    pool.Queue.Background.OnUserToken();
            }
            if (_wasCut && token.Finish != FinishReason.None)
                choice.EndCut();
            observer.OnToken(token);
            await (outlet?.WriteAsync(_grown, cancellationToken) ?? default);
            if (choice.Finish != FinishReason.None || endsPart)
                return;
        }
        throw new InvalidOperationException("The token loop ended without saying why.");
    }

    private GenerationRequest RequestFor(AnswerPlan plan, int maxTokens, IGenerationPace? pace, IGenerationObserver observer)
    {
        var (settings, sampling, model, tokenizer, prompt) = (plan.Settings, plan.Settings.Sampling, plan.Model, plan.Model.Tokenizer, PromptOf(plan));
        var room = Math.Min(maxTokens, PromptLimits.WindowOf(plan.Writers) - prompt.Length);
        return new()
        {
            Prompt = prompt,
            Vocabulary = tokenizer,
            OwnPrompts = plan.Request.Input is AnswerInput.Chat chat && model.Only is null ? new PromptWriter(chat, settings, model, log) : null,
            // Answers to one prompt must differ though they share a seed.
            Sampling = sampling.Seed is { } seed ? sampling with { Seed = unchecked(seed + choice.Index % settings.Candidates) } : sampling,
            MaxTokens = maxTokens,
            EndTokens = settings.StopTokens.Count == 0 ? tokenizer.EndTokens : tokenizer.EndTokens.Union(settings.StopTokens).ToHashSet(),
            Only = model.Only,
            Routing = plan.Routing,
            NewConstraint = () => settings.LeastTokens > 0 ? new LateEndConstraint(tokenizer, settings.LeastTokens) : settings.Form.Constrain(tokenizer, plan.Thoughts, room),
            Hold = settings.Stream ? settings.Hold : 0,
            TakesBack = settings.TakesBack,
            Answer = plan.Id,
            Observer = observer,
            Readers = plan.Readers,
            // A prompt that is scored first was computed by this very request.
            OnCached = settings is { Echo: true, LogProbabilities: not null } || choice.Parts.Count > 1
                ? null
                : tokens => choice.CachedTokens = Math.Min(tokens, completion.PromptOf(choice).Length),
            Pace = pace,
            Trace = settings.Trace,
            TopLogProbabilities = settings.LogProbabilities ?? 0,
        };
    }

    private async Task<float[]> ScoreAsync(AnswerPlan plan, CancellationToken cancellationToken)
    {
        var (routing, prompt, pace) = (plan.Routing.Current, PromptOf(plan), PaceOf(plan));
        var readers = plan.Writers.OrderByDescending(peer => (peer.Card.ContextLength >= prompt.Length, peer.Standing.Proven)).Take(routing.Options.MaxReaders).ToList();
        plan.Readers.Experts ??= readers.ConvertAll(peer => peer.Id);
        using (pace is null ? null : await pace.EnterAsync(prompt.Length, cancellationToken))
            return await new PromptScorer(time, plan.OnRead)
                .ScoreAsync(prompt, routing, [.. readers.Select(peer => plan.Model.Pool.Readiest(peer, routing))], cancellationToken);
    }
}
