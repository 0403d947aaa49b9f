using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Racing;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>
/// The last step of a request: waits for its places in the queue and has the source write each choice. A place belongs to the work. It is given back when
/// all is generated, while a reader is so far behind that the work has to wait for it, and while it is another caller's turn.
/// </summary>
internal sealed class CompletionRunner(IAnswerSource source, MemoryPlanner memories, IdleReplicas idle, TimeProvider time, ILogger log)
{
    /// <param name="parts">Has routed its first run.</param>
    public async Task RunAsync(PartRouter parts, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var run = parts.First;
        if (run.Plan.Request.Begun is { } begun)
            Continuations.CheckRouted(run, begun.Origin);
        var completion = new Completion(run, parts.Prompts, time);
        CompletionSpan.Begin(run.Plan);
        var slot = await run.Model.EnterAsync(completion.Choices.Count, run.Plan.Settings.Kind == RequestKind.Background, cancellationToken,
            completion.Prompts.Sum(prompt => prompt.Length), keepsMemory: parts.HasTwoLeases);
        CompletionSpan.OnSlot();
        // One choice that fails ends the others; a client that leaves, a router that stops and a mesh that is halted end all.
        using var stop = run.Model.StopWith(cancellationToken);
        await sink.WriteAsync(new AnswerEvent.Started(completion), stop.Token);
        using var outlet = run.Plan.Settings.Stream ? new StreamOutlet(run, completion, sink, slot) : null;
        var ending = Ending.Abandoned;
        foreach (var observer in run.Observers)
            observer.OnStart(completion);
        foreach (var reader in run.GateReaders.Concat(run.ImageReaders))
            run.OnRead(reader);
        try
        {
            if (run.Overflow is { } overflow)
                throw overflow;
            await memories.WriteAsync(completion, async () =>
            {
                if (run.Samples > 1 || run.Plan.Settings.Race > 1)
                {
                    var race = new Race(completion, parts.SharedObservers, outlet, sink, idle, time, log);
                    if (await race.TryWriteAsync((one, token) =>
                        new ChoiceWriter(source, one.Completion, one.Choice, slot, one, time).WriteWholeAsync(one.Run, token), stop.Token))
                        return;
                }
                using var all = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
                foreach (var choices in completion.Choices.Chunk(run.Model.Pool.Queue.Limits.MaxConcurrent))
                    await AllAsync([.. choices.Select(one => parts.WriteAsync(new(source, completion, one, slot, outlet, time), all.Token))], all);
            }, stop.Token);
            ending = Ending.Finished;
        }
        catch (Exception fault) when (fault is not OperationCanceledException)
        {
            var error = Describe(fault, run);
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
            foreach (var observer in run.Observers)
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

    /// <summary>What a failure of the source is to the client; null when it is a defect.</summary>
    private static ApiException? Describe(Exception fault, AnswerRun run) => fault switch
    {
        ApiException api => api,
        NoExpertException none => ApiErrors.NoExperts(none.Message, none.IsModelFault),
        ContextLengthException length => ApiErrors.ContextLength(
            run.Plan.Request.Input.Field, length.PromptTokens, length.Limit, PromptLimits.CauseOf(run.Writers)),
        ImageException image => ImagePlanner.ErrorOf(image, run.Plan.Request.Input.Field),
        ConstraintException => new(ErrorKind.Internal, "Failed to generate an answer in the requested format.", code: "constraint_failed"),
        _ => null,
    };
}
