using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.TokenLoop;
using Mesh.Grammar.Tokens;
using Mesh.Pools.Queueing;
using Mesh.Serving.Answers;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Running;

/// <summary>
/// The last step of a request: waits for its places in the queue and runs the token loop, once for each choice. A place belongs to the work. It is given back when
/// all is generated, and while a reader is so far behind that the work has to wait for it.
/// </summary>
internal sealed class CompletionRunner(TimeProvider time, ILogger log)
{
    public async Task RunAsync(AnswerPlan plan, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var completion = new Completion(plan, time);
        CompletionSpan.Begin(plan);
        var slot = await plan.Model.EnterAsync(completion.Choices.Count, plan.Settings.Kind == RequestKind.Background, cancellationToken);
        CompletionSpan.OnSlot();
        // One choice that fails ends the others; a client that leaves, a router that stops and a mesh that is halted end all.
        using var stop = plan.Model.StopWith(cancellationToken);
        await sink.WriteAsync(new AnswerEvent.Started(completion), stop.Token);
        using var outlet = plan.Settings.Stream ? new StreamOutlet(plan, completion, sink, slot) : null;
        var ending = Ending.Abandoned;
        foreach (var observer in plan.Observers)
            observer.OnStart(completion);
        if (plan.GateReader is { } reader)
            plan.OnRead(reader);
        try
        {
            if (plan.Overflow is { } overflow)
                throw overflow;
            await AllAsync([.. completion.Choices.Select(choice => GrowAsync(plan, completion, choice, outlet, stop.Token))], stop);
            ending = Ending.Finished;
        }
        catch (Exception fault) when (fault is not OperationCanceledException)
        {
            var error = Describe(fault, plan);
            if (error is null or { Kind: ErrorKind.Unavailable or ErrorKind.Internal })
                ending = Ending.Failed;
            if (error is null || error == fault)
                throw;
            throw error;
        }
        finally
        {
            slot.Dispose();
            CompletionSpan.End(completion);
            foreach (var observer in plan.Observers)
                observer.OnEnd(completion, ending, slot.Held);
        }
        await sink.WriteAsync(new AnswerEvent.Finished(completion), stop.Token);
    }

    /// <summary>The first failure stops the rest, and is the one that counts.</summary>
    private static async Task AllAsync(List<Task> running, CancellationTokenSource stop)
    {
        while (running.Count > 0)
        {
            var ended = await Task.WhenAny(running);
            running.Remove(ended);
            if (ended.IsCompletedSuccessfully)
                continue;
            await stop.CancelAsync();
            await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ended;
        }
    }

    /// <summary>Gives a choice token after token, until it has ended.</summary>
    /// <param name="outlet">Null where the answer is sent whole.</param>
    private async Task GrowAsync(AnswerPlan plan, Completion completion, CompletionChoice choice, StreamOutlet? outlet, CancellationToken cancellationToken)
    {
        var (settings, pool, prompt, grown) = (plan.Settings, plan.Model.Pool, completion.PromptOf(choice), new AnswerEvent.Grown(choice));
        var pace = settings.Kind == RequestKind.Background ? pool.Queue.Background : null;
        if (settings.Echo)
        {
            choice.Echo(prompt, settings.LogProbabilities is null ? null : await ScoreAsync(prompt, plan, pace, cancellationToken));
            if (plan.MaxTokens == 0)
                choice.EndEmpty();
            await (outlet?.WriteAsync(grown, cancellationToken) ?? default);
            if (plan.MaxTokens == 0)
                return;
        }
        var observer = new ChoiceObservers([.. plan.Observers.Select(one => one.Observe(completion, choice)).OfType<IChoiceObserver>()]);
        await foreach (var token in pool.Loop.RunAsync(RequestFor(plan, prompt, choice, pace, observer), cancellationToken))
        {
            cancellationToken.ThrowIfCancellationRequested();   // whatever the loop makes of it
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
            observer.OnToken(token);
            await (outlet?.WriteAsync(grown, cancellationToken) ?? default);
            if (choice.Finish != FinishReason.None)
                return;
        }
        throw new InvalidOperationException("The token loop ended without saying why.");
    }

    private GenerationRequest RequestFor(AnswerPlan plan, int[] prompt, CompletionChoice choice, IGenerationPace? pace, IGenerationObserver observer)
    {
        var (settings, sampling, model, tokenizer) = (plan.Settings, plan.Settings.Sampling, plan.Model, plan.Model.Tokenizer);
        var room = Math.Min(plan.MaxTokens, PromptLimits.WindowOf(plan.Writers) - prompt.Length);
        return new()
        {
            Prompt = prompt,
            Vocabulary = tokenizer,
            OwnPrompts = plan.Request.Input is AnswerInput.Chat chat && model.Only is null ? new PromptWriter(chat, settings, model, log) : null,
            // Answers to one prompt must differ though they share a seed.
            Sampling = sampling.Seed is { } seed ? sampling with { Seed = unchecked(seed + choice.Index % settings.Candidates) } : sampling,
            MaxTokens = plan.MaxTokens,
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
            OnCached = settings is { Echo: true, LogProbabilities: not null } ? null : tokens => choice.CachedTokens = tokens,
            Pace = pace,
            Trace = settings.Trace,
            TopLogProbabilities = settings.LogProbabilities ?? 0,
        };
    }

    private async Task<float[]> ScoreAsync(int[] prompt, AnswerPlan plan, BackgroundPace? pace, CancellationToken cancellationToken)
    {
        var routing = plan.Routing.Current;
        var readers = plan.Writers.OrderByDescending(peer => (peer.Card.ContextLength >= prompt.Length, peer.Standing.Proven)).Take(routing.Options.MaxReaders).ToList();
        plan.Readers.Experts ??= readers.ConvertAll(peer => peer.Id);
        using (pace is null ? null : await pace.EnterAsync(prompt.Length, cancellationToken))
            return await new PromptScorer(time, plan.OnRead)
                .ScoreAsync(prompt, routing, [.. readers.Select(peer => plan.Model.Pool.Readiest(peer, routing))], cancellationToken);
    }

    /// <summary>What a failure of the token loop is to the client; null when it is a defect.</summary>
    private static ApiException? Describe(Exception fault, AnswerPlan plan) => fault switch
    {
        ApiException api => api,
        NoExpertException none => ApiErrors.NoExperts(none.Message),
        ContextLengthException length => ApiErrors.ContextLength(
            plan.Request.Input.Field, length.PromptTokens, length.Limit, PromptLimits.CauseOf(plan.Writers)),
        ConstraintException => new(ErrorKind.Internal, "Failed to generate an answer in the requested format.", code: "constraint_failed"),
        _ => null,
    };
}
