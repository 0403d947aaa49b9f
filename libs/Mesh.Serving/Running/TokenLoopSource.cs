using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Queueing;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Running;

/// <summary>Writes a choice token by token, from the token loop of its model's pool.</summary>
internal sealed class TokenLoopSource(TimeProvider time, ILogger log) : IAnswerSource
{
    public async IAsyncEnumerable<AnswerEvent.Grown> WriteAsync(ChoiceRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var (run, choice, grown) = (request.Run, request.Choice, new AnswerEvent.Grown(request.Choice));
        var (pool, pace, wasCut) = (run.Model.Pool, PaceOf(run), choice.Parts.Any(part => part.IsCut));
        TokenEvent[] written = run.Plan.Request.Begun?.Tokens[choice.Index].Select(token => token.ToEvent()).ToArray() ?? [];
        foreach (var token in written)
        {
            cancellationToken.ThrowIfCancellationRequested();
            choice.Add(new(token));
            yield return grown;
            if (choice.Finish != FinishReason.None)
                yield break;
        }
        await foreach (var drawn in pool.Loop.RunAsync(GenerationOf(request, pace, written), cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();   // whatever the loop makes of it
            if (!request.IsLast && drawn.Finish == FinishReason.Stop)
                yield break;
            var cutsPart = !request.IsLast && drawn.Finish == FinishReason.Length && choice.TokenCount + 1 < run.Plan.MaxTokens;
            var token = cutsPart ? drawn with { Finish = FinishReason.None } : drawn;
            if (cutsPart)
                choice.Parts[^1].IsCut = true;
            if (token.TakenBack > 0)
                choice.TakeBack(token.TakenBack);
            else
            {
                choice.Add(new(token));
                if (pace is null)
                    pool.Queue.Background.OnUserToken();
            }
            if (wasCut && token.Finish != FinishReason.None)
                choice.EndCut();
            choice.Newest = token;
            request.Observer.OnToken(token);
            yield return grown;
            if (choice.Finish != FinishReason.None || cutsPart)
                yield break;
        }
        throw new InvalidOperationException("The token loop ended without saying why.");
    }

    public async Task EchoAsync(AnswerRun run, CompletionChoice choice, CancellationToken cancellationToken)
    {
        int[] prompt = [.. PromptOf(run.Plan, choice)];
        // Decoding would lose the control tokens that the client has written out.
        var written = (run.Plan.Request.Input as AnswerInput.Text)?.Texts[choice.Index / run.Plan.Settings.Candidates].Parts;
        choice.Echo(written is [({ } text, _)] ? text : run.Model.RequireTokenizer().Decode(prompt), prompt,
            run.Plan.Settings.LogProbabilities is null ? null
                : await run.Model.DespiteRestartsAsync(() => ScoreAsync(run, prompt, cancellationToken), cancellationToken));
    }

    private static BackgroundPace? PaceOf(AnswerRun run) => run.Plan.Settings.Kind == RequestKind.Background ? run.Model.Pool.Queue.Background : null;

    private static ImmutableArray<int> PromptOf(AnswerPlan plan, CompletionChoice choice) => plan.Prompts[choice.Index / plan.Settings.Candidates];

    private GenerationRequest GenerationOf(ChoiceRequest request, IGenerationPace? pace, TokenEvent[] written)
    {
        var (run, completion, choice, observer, maxTokens, _) = request;
        var (plan, model) = (run.Plan, run.Model);
        var (settings, sampling, tokenizer, prompt) = (plan.Settings, plan.Settings.Sampling, model.RequireTokenizer(), PromptOf(plan, choice));
        var room = Math.Min(maxTokens, (plan.Request.Begun?.Origin.Window ?? PromptLimits.WindowOf(run.Writers)) - prompt.Length);
        var constraint = new AnswerConstraint(tokenizer, settings.Form, plan.Reasoning, room, settings.LeastTokens);
        if (choice.IsHeld)
            choice.ThoughtBudget = (constraint.Begin() as ThoughtLimit)?.Budget;
        return new()
        {
            Prompt = prompt.AsMemory(),
            Written = written,
            Prediction = settings.Prediction?.TokensOf(tokenizer) ?? default,
            Images = [.. plan.Request.Images.Zip(plan.Request.Input.Images,
                (file, part) => new PromptImage(file, [.. part.Tokens!], part.MaxTokens))],
            Vocabulary = tokenizer,
            OwnPrompts = plan.Request.Input is AnswerInput.Chat chat && model.Only is null ? new PromptWriter(chat, settings, model, choice, log) : null,
            // Answers to one prompt must differ though they share a seed.
            Sampling = sampling.Seed is { } seed ? sampling with { Seed = unchecked(seed + choice.Index % settings.Candidates) } : sampling,
            MaxTokens = maxTokens,
            EndTokens = settings.StopTokens.Count == 0 ? tokenizer.EndTokens : tokenizer.EndTokens.Union(settings.StopTokens).ToHashSet(),
            Only = model.Only,
            Routing = run.Routing,
            NewConstraint = constraint.Begin,
            WriteConstraint = constraint.Write,
            Hold = settings.Stream ? settings.Hold : 0,
            TakesBack = settings.TakesBack,
            Answer = plan.Id,
            Observer = observer,
            Readers = run.Readers,
            Spread = run.Spread,
            Scope = PromptScope.Of(run, prompt.AsSpan()),
            // A prompt that is scored first was computed by this very request.
            OnCached = settings is { Echo: true, LogProbabilities: not null } || choice.Parts.Count > 1 || written.Length > 0
                ? null
                : OnCached,
            OnDrafts = (count, accepted) => choice.Drafts = (choice.Drafts.Count + count, choice.Drafts.Accepted + accepted),
            OnPredicted = (accepted, rejected) => choice.Predicted = (choice.Predicted.Accepted + accepted, choice.Predicted.Rejected + rejected),
            OnProgress = request.OnProgress,
            Pace = pace,
            Pause = request.Slot,
            Trace = settings.Trace,
            TopLogProbabilities = settings.LogProbabilities ?? 0,
        };

        void OnCached(int tokens)
        {
            choice.CachedTokens = Math.Min(tokens, completion.PromptOf(choice).Length);
            // The prompt was charged once, but what was cached took nobody's time.
            if (choice.Index % settings.Candidates == 0)
                request.Slot?.Charge(-choice.CachedTokens);
        }
    }

    private async Task<float[]> ScoreAsync(AnswerRun run, int[] prompt, CancellationToken cancellationToken)
    {
        var (routing, pace) = (run.Routing.Current, PaceOf(run));
        var readers = run.Writers.OrderByDescending(peer => (peer.Card.ContextLength >= prompt.Length, peer.Standing.Proven)).Take(routing.Options.MaxReaders).ToList();
        run.Readers.Experts ??= readers.ConvertAll(peer => peer.Id);
        using (pace is null ? null : await pace.EnterAsync(prompt.Length, cancellationToken))
            return await new PromptScorer(time, run.OnRead, PromptScope.Of(run, prompt))
                .ScoreAsync(prompt, routing, [.. readers.Select(peer => run.Model.Pool.Readiest(peer, routing))], cancellationToken);
    }
}
