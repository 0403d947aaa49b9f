using Mesh.Pools;
using Mesh.Pools.Metering;
using Mesh.Serving.Requests;

namespace Mesh.Serving.Answers;

/// <summary>
/// One request for text on its way through the pipeline. A stage that changes something passes on a copy,
/// so the stages before it keep what they had.
/// </summary>
/// <param name="Origin">Null: the mesh asks for itself, as in a check.</param>
/// <param name="Sink">Takes the request's events.</param>
public sealed record InferenceContext(RequestOrigin? Origin, AnswerRequest Request, IAnswerSink Sink, CancellationToken Cancellation)
{
    private readonly AnswerRun? _run;

    /// <summary>The models as they would be after a change that is being checked. Null: the mesh's own.</summary>
    public ModelDirectory? TrialModels { get; init; }

    /// <summary>Refuses a model that lacks what the request's API demands. It runs before the request is planned.</summary>
    public InferenceStep? Precondition { get; init; }

    /// <summary>Null until the request is recorded, and where it leaves no record.</summary>
    public IRequestMeter? Meter { get; init; }

    /// <summary>Null until the request is admitted, and where nobody pays for it.</summary>
    public IReservation? Reservation { get; init; }

    /// <summary>Only the stages behind the planning have it.</summary>
    public AnswerRun Run { get => _run ?? throw new InvalidOperationException("The request has not been planned."); init => _run = value; }

    /// <summary>Tells the reader of work that takes a while, and awaits that even if the reader has left: it may hold a lease.</summary>
    public async Task<T> WaitAsync<T>(Task<T> work)
    {
        if (!work.IsCompleted)
            await TellOfWaitAsync();
        return await work;
    }

    /// <summary>Lets a stream begin its keep-alives. It never fails.</summary>
    public async Task TellOfWaitAsync() =>
        await Sink.WriteAsync(new AnswerEvent.Loading(), Cancellation).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}

/// <summary>The rest of a request's way.</summary>
public delegate Task InferenceStep(InferenceContext context);

/// <summary>A request's claim on its caller's budget.</summary>
public interface IReservation
{
    /// <summary>Reserves the most that the planned answer can cost.</summary>
    /// <returns>False: other requests have reserved the rest of the budget.</returns>
    /// <exception cref="Mesh.Contracts.Requests.ApiException">The prompt alone is far above the budget.</exception>
    bool TryReserve(AnswerRun run);

    /// <summary>Waits until it has what <see cref="TryReserve"/> did not get.</summary>
    Task WaitAsync(InferenceContext context);
}
