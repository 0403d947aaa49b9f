using Mesh.Runner.Http;
using Mesh.Runner.Steps;

namespace Mesh.Joining.Lending;

/// <summary>
/// The mesh's calls that make this machine compute. It counts them, refuses them during a rest, and ends those that run.
/// The owner's requests do not come this way. Safe for concurrent use.
/// </summary>
public sealed class MeshWork(MachineRest rest, TimeProvider time)
{
    /// <summary>An answer moves with its next token. One that has nowhere to go is cut off then, because the owner comes first.</summary>
    private static readonly TimeSpan HandOverTime = TimeSpan.FromSeconds(1.5);

    /// <summary>For so long, a reading of the system may still show work that has ended.</summary>
    private static readonly TimeSpan Afterglow = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly List<Call> _calls = [];
    private long? _relayedAt;
    private TimeSpan _layers;

    private enum Kind { None, Stream, Embedding, Server, Layers, Stage }

    /// <summary>Since this run began.</summary>
    public StepTally Tally { get; } = new();

    /// <summary>For which it has held layers of split models, since this run began.</summary>
    public TimeSpan LayerTime
    {
        get
        {
            lock (_gate)
                return _calls.Where(call => call.Kind == Kind.Layers).Aggregate(_layers, (sum, call) => sum + time.GetElapsedTime(call.Began));
        }
    }

    public bool HasLayers => Running().Any(call => call.Kind == Kind.Layers);

    /// <summary>Whether another server is working for the mesh, or just was.</summary>
    public bool Relays
    {
        get
        {
            lock (_gate)
                return _calls.Exists(call => call.Kind == Kind.Server) || (_relayedAt is { } at && time.GetElapsedTime(at) < Afterglow);
        }
    }

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (KindOf(context.Request.Path) is var kind && kind == Kind.None)
        {
            await next(context);
            return;
        }
        var call = new Call(kind, time.GetTimestamp());
        if (!TryBegin(call))
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
            return;
        }
        try
        {
            await using var cut = call.Cut.Token.Register(context.Abort);
            context.Features.Set<IStreamWatcher>(new Watcher(call, Tally));
            await next(context);
            if (kind == Kind.Embedding && context.Response.StatusCode == StatusCodes.Status200OK)
                Tally.Add(requests: 1, tokens: 0);
        }
        finally
        {
            End(call);
        }
    }

    /// <summary>Once the rest is set. It completes when no call runs any more.</summary>
    public async Task HandOverAsync(CancellationToken cancellationToken)
    {
        var calls = Running();
        var ended = Task.WhenAll(calls.Select(call => call.Ended.Task));
        foreach (var steps in calls.Select(call => call.Steps))
            steps?.Leave("Its machine rests.");
        await ended.WaitAsync(HandOverTime, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        await Task.WhenAll(calls.Select(call => call.Cut.CancelAsync()));
        // A step that hangs in a driver must not keep the limits from being followed.
        await ended.WaitAsync(2 * HandOverTime, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static Kind KindOf(PathString path) => path.Value?.Split('/') switch
    {
        [_, "experts", _, "stream"] => Kind.Stream,
        [_, "experts", _, "embedding"] => Kind.Embedding,
        [_, "experts", _, "server"] => Kind.Server,
        [_, "stages", "load"] => Kind.Layers,
        [_, "stages", "file" or "link", ..] => Kind.Stage,
        _ => Kind.None,
    };

    private Call[] Running()
    {
        lock (_gate)
            return [.. _calls];
    }

    /// <summary>Under the lock, so that a call is either refused or handed over.</summary>
    private bool TryBegin(Call call)
    {
        lock (_gate)
        {
            if (rest.IsResting)
                return false;
            _calls.Add(call);
            return true;
        }
    }

    private void End(Call call)
    {
        lock (_gate)
        {
            _calls.Remove(call);
            if (call.Kind == Kind.Server)
                _relayedAt = time.GetTimestamp();
            if (call.Kind == Kind.Layers)
                _layers += time.GetElapsedTime(call.Began);
        }
        call.Ended.SetResult();
    }

    private sealed record Call(Kind Kind, long Began)
    {
        /// <summary>It has no timer and no wait handle, so there is nothing to dispose.</summary>
        public CancellationTokenSource Cut { get; } = new();

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public StepStream? Steps { get; set; }
    }

    private sealed class Watcher(Call call, StepTally tally) : IStreamWatcher
    {
        public void OnOpened(StepStream steps) => (steps.Tally, call.Steps) = (tally, steps);
    }
}
