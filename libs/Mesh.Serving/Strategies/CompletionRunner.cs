using System.Collections.Immutable;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Tokens;
using Mesh.Ensemble.TokenLoop;
using Mesh.Serving.Answers;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Mesh.Serving.Running;

namespace Mesh.Serving.Strategies;

/// <summary>
/// What all strategies write with: it waits for a run's places in the queue, and tells its start and end. A place belongs to the work. It is
/// given back when all is generated, while a reader is so far behind that the work has to wait for it, and while it is another caller's turn.
/// </summary>
internal sealed class CompletionRunner(IAnswerSource source, MemoryPlanner memories, TimeProvider time)
{
    /// <param name="context">Its run is routed.</param>
    /// <param name="write">Writes all choices.</param>
    /// <param name="prompts">Those that the client is told of. Null: the run's.</param>
    /// <param name="hasTwoLeases">The request holds another model beside the run's.</param>
    public async Task RunAsync(
        InferenceContext context, Func<CompletionWriter, Task> write, ImmutableArray<ImmutableArray<int>>? prompts = null, bool hasTwoLeases = false)
    {
        var (run, sink, cancellationToken) = (context.Run, context.Sink, context.Cancellation);
        if (run.Plan.Request.Begun is { } begun)
            Continuations.CheckRouted(run, begun.Origin);
        var completion = new Completion(run, prompts ?? run.Plan.Prompts, time) { IsOfAdmin = context.Origin is { Identity.IsAdmin: true } };
        CompletionSpan.Begin(run.Plan);
        var isBackground = run.Plan.Settings.Kind is RequestKind.Background or RequestKind.ReadAhead;
        var slot = await run.Model.EnterAsync(completion.Choices.Count, isBackground, cancellationToken,
            completion.Prompts.Sum(prompt => prompt.Length), keepsMemory: hasTwoLeases);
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
            var writer = new CompletionWriter(source, completion, slot, outlet, time, stop.Token);
            await memories.WriteAsync(context, completion, () => write(writer), stop.Token);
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

    /// <summary>What a failure of the source is to the client; null when it is a defect.</summary>
    private static ApiException? Describe(Exception fault, AnswerRun run) => fault switch
    {
        ApiException api => api,
        NoExpertException none => ApiErrors.NoExperts(none.Message, none.IsModelFault, hasBegun: true),
        ContextLengthException length => ApiErrors.ContextLength(
            run.Plan.Request.Input.Field, length.PromptTokens, length.Limit, PromptLimits.CauseOf(run.Writers)),
        ImageException image => ImagePlanner.ErrorOf(image, run.Plan.Request.Input.Field),
        ConstraintException => new(ErrorKind.Internal, "Failed to generate an answer in the requested format.", code: "constraint_failed"),
        _ => null,
    };
}
