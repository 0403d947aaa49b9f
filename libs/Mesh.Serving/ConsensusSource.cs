using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Pools;
using Mesh.Pools.Metering;
using Mesh.Serving.Answers;
using Mesh.Serving.Consensus;
using Mesh.Serving.Requests;
using Microsoft.Extensions.Logging;

namespace Mesh.Serving;

/// <summary>Writes one answer by a vote, below the filters. Each member has its own lease, routing and place in a queue.</summary>
/// <param name="write">Routes and writes a member's run.</param>
internal sealed class ConsensusSource(
    ModelDirectory models, AnswerPlanner planner, ImagePlanner? images, AnswerStep write, IRequestMeter? meter, ILogger log,
    CancellationToken aborted) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(aborted);
    private readonly TaskCompletionSource<AnswerRun> _planned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<MemberObserver> _allowed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SampleSpread _spread = new();
    private Task<(Completion Winner, ConsensusReport Report)>? _vote;
    private AnswerRun? _whole;

    /// <summary>The first member that is planned stands for all, and so decides the memories. Others may need its RAM to load.</summary>
    /// <exception cref="ApiException">All members refuse the request.</exception>
    public async Task<AnswerRun> PlanAsync(ConsensusPlan plan, IAnswerSink sink)
    {
        await sink.WriteAsync(new AnswerEvent.Loading(), aborted);
        // The filters must get the images even if the first member does not see.
        var loaded = images is not null && plan.Asked.Input.Images.Any() && (Sees(plan.Asked) || Sees(plan.Escalation))
            ? await images.LoadAsync(plan.Asked.Input, aborted) : [];
        _vote = MemoryPlanner.ChooseAsync(plan.Asked, VoteAsync, next => _whole is null || MemoryPlanner.AddsNothing(next, _whole));
        await await Task.WhenAny(_planned.Task, _vote);
        var first = await _planned.Task;
        var files = loaded.Select(image => image.File).OfType<ImageFile>().Union(first.Plan.Request.Images);
        return _whole = new(new(first.Plan.Request with { Images = [.. files], Settings = plan.Asked.Settings }, first.Plan), first.Model);

        Task<(Completion, ConsensusReport)> VoteAsync(AnswerRequest request) => ConsensusPlan.Of(request, models) is { } members
            ? new ConsensusRun(members, AnswerAsync, log).RunAsync(_stop.Token)
            : throw ApiErrors.ModelNotFound(request.Settings.Model);
    }

    /// <summary>Lets the members write, and sends the winner's answer in one piece.</summary>
    public async Task WriteAsync(AnswerRun whole, IAnswerSink sink, CancellationToken cancellationToken)
    {
        var observer = new MemberObserver(whole);
        _allowed.SetResult(observer);
        await Task.WhenAny(_vote!);
        observer.End(_vote!.IsCompletedSuccessfully ? (await _vote).Winner : null);
        var (winner, report) = await _vote;
        (whole.Plan, whole.Model) = (winner.Run.Plan, winner.Run.Model);
        using var stop = whole.Model.StopWith(cancellationToken);
        stop.Token.ThrowIfCancellationRequested();
        await sink.WriteAsync(new AnswerEvent.Noted("consensus", report.ToJson()), stop.Token);
        await sink.WriteAsync(new AnswerEvent.Started(winner), stop.Token);
        if (winner is { Settings.Stream: true, Choices: [var choice] })
        {
            await sink.WriteAsync(new AnswerEvent.Grown(choice), stop.Token);
            choice.Take();
            await sink.WriteAsync(new AnswerEvent.Closed(choice), stop.Token);
        }
        await sink.WriteAsync(new AnswerEvent.Finished(winner), stop.Token);
    }

    /// <summary>Stops the members if a filter has refused the request.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await (_vote ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task AnswerAsync(MemberRun member, CancellationToken cancellationToken)
    {
        var run = await planner.PlanAsync(member.Request, meter, null, cancellationToken);
        using var lease = run.Model;
        _planned.TrySetResult(run);
        (run.Observers, run.Spread) = ([await _allowed.Task.WaitAsync(cancellationToken)], _spread);
        if (run.Plan.Request.Images.Count > 0 && _whole!.Plan.Request.Images.Count == 0)
            throw ApiErrors.NoExperts("This model was not ready when the request's images were checked.");
        await write(run, member, cancellationToken);
    }

    private bool Sees(AnswerRequest? request)
    {
        try
        {
            return request is not null && models.Describe(models.Find(request.Settings.Model)).Sees;
        }
        catch (ApiException)
        {
            return false;   // the model is away, which only costs its own answer
        }
    }
}
