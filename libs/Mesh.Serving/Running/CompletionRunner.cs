using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.TokenLoop;
using Mesh.Grammar.Tokens;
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
    /// <param name="later">Null unless the plan is that of the first of several parts. They all have its places in the queue.</param>
    public async Task RunAsync(AnswerPlan plan, LaterParts? later, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var completion = new Completion(plan, (later?.Whole ?? plan).Prompts, time);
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
        foreach (var reader in plan.GateReaders)
            plan.OnRead(reader);
        try
        {
            if (plan.Overflow is { } overflow)
                throw overflow;
            foreach (var choices in completion.Choices.Chunk(plan.Model.Pool.Queue.Limits.MaxConcurrent))
                await AllAsync([.. choices.Select(choice => new ChoiceWriter(completion, choice, outlet, time, log).WriteAsync(plan, later, stop.Token))], stop);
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
