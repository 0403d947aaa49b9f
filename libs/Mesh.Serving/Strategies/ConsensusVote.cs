using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Consensus;
using Mesh.Serving.Planning;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving.Strategies;

/// <summary>
/// The members of one consensus. Each has its own lease, routing and place in a queue, and writes once all stages have let the request pass.
/// </summary>
internal sealed class ConsensusVote(InferenceContext context, ConsensusPlan plan, AnswerPlanner planner, ILogger log) : IAsyncDisposable
{
    private readonly ModelDirectory _models = planner.ModelsOf(context);
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(context.Cancellation);
    private readonly TaskCompletionSource<AnswerRun> _planned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<(MemberObserver, InferenceStep)> _allowed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SampleSpread _spread = new();
    private Task<(Completion Winner, ConsensusReport Report)>? _vote;
    private AnswerRun? _whole;

    /// <summary>The first member that is planned stands for all, and so decides the memories. Others may need its RAM to load.</summary>
    /// <exception cref="ApiException">All members refuse the request.</exception>
    public async Task<AnswerRun> PlanAsync()
    {
        await context.Sink.WriteAsync(new AnswerEvent.Loading(), context.Cancellation);
        // The stages must get the images even if the first member does not see.
        var loaded = planner.Images is { } images && plan.Asked.Input.Images.Any() && (Sees(plan.Asked) || Sees(plan.Escalation))
            ? await images.LoadAsync(plan.Asked.Input, context.Origin, context.Cancellation) : [];
        _vote = MemoryPlanner.ChooseAsync(plan.Asked, VoteAsync, next => _whole is null || MemoryPlanner.AddsNothing(next, _whole));
        await await Task.WhenAny(_planned.Task, _vote);
        var first = await _planned.Task;
        var files = loaded.Select(image => image.File).OfType<ImageFile>().Union(first.Plan.Request.Images);
        var asked = first.Plan.Request with { Images = [.. files], Settings = plan.Asked.Settings };
        return _whole = new(new(asked, first.Plan), first.Model) { Vote = DecideAsync };

        Task<(Completion, ConsensusReport)> VoteAsync(AnswerRequest request) => ConsensusPlan.Of(request, _models) is { } members
            ? new ConsensusRun(members, AnswerAsync, log).RunAsync(_stop.Token)
            : throw ApiErrors.ModelNotFound(request.Settings.Model);
    }

    private async Task<(Completion Winner, ConsensusReport Report)> DecideAsync(InferenceStep write)
    {
        var observer = new MemberObserver(_whole!);
        _allowed.SetResult((observer, write));
        await Task.WhenAny(_vote!);
        observer.End(_vote!.IsCompletedSuccessfully ? (await _vote).Winner : null);
        return await _vote;
    }

    /// <summary>Stops the members if a stage has refused the request.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await (_vote ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AnswerAsync(MemberRun member, CancellationToken cancellationToken)
    {
        var own = context with { Request = member.Request, Sink = IAnswerSink.None, Cancellation = cancellationToken };
        var run = await planner.PlanAsync(own);
        using var lease = run.Model;
        _planned.TrySetResult(run);
        var (observer, write) = await _allowed.Task.WaitAsync(cancellationToken);
        (run.Observers, run.Spread) = ([observer], _spread);
        if (run.Plan.Request.Images.Count > 0 && _whole!.Plan.Request.Images.Count == 0)
            throw ApiErrors.NoExperts("This model was not ready when the request's images were checked.");
        await write(own with { Run = run, Sink = member });
    }

    private bool Sees(AnswerRequest? request)
    {
        try
        {
            return request is not null && _models.Describe(_models.Find(request.Settings.Model)).Sees;
        }
        catch (ApiException)
        {
            return false;   // the model is away, which only costs its own answer
        }
    }
}
