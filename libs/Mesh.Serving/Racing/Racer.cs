using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools;
using Mesh.Serving.Answers;
using Mesh.Serving.Running;

namespace Mesh.Serving.Racing;

internal enum RacerState { Thinking, Ended, CutOff, NoReasoning, Failed, Yielded }

/// <summary>One sample of a race. It thinks unseen, and waits where its thought ends. If it is chosen, the reader gets all of it.</summary>
internal sealed class Racer : IChoiceOutlet, IAnswerObserver, IDisposable
{
    private static long _finishes;

    private readonly TaskCompletionSource _seated = Signal(), _settled = Signal(), _chosen = Signal();
    private readonly CancellationTokenSource _stop;
    private readonly CancellationToken _aborted;
    private readonly PinnedRouting _routing;
    private readonly StreamOutlet? _outlet;
    private readonly int _experts;
    private volatile ExpertPeer[] _replicas, _borrowed;
    private volatile RacerState _state;

    /// <param name="run">Its own, with the answer's routing.</param>
    /// <param name="replicas">It runs on no others until it is chosen.</param>
    /// <param name="areBorrowed">False: it takes one of each expert, as any request does.</param>
    public Racer(AnswerRun run, Completion completion, ExpertPeer[] replicas, bool areBorrowed, StreamOutlet? outlet, CancellationToken aborted)
    {
        _replicas = [.. _borrowed = areBorrowed ? replicas : []];
        (Run, Completion, Choice, _outlet, _routing) = (run, completion, completion.Choices[0], outlet, new(run.Routing));
        (_aborted, _stop, _experts) = (aborted, CancellationTokenSource.CreateLinkedTokenSource(aborted), replicas.DistinctBy(peer => peer.Id).Count());
        _routing.Pin(replicas);
        run.RouteBy(_routing);
        run.AddObserver(this);
        Choice.Hold();
    }

    public AnswerRun Run { get; }

    public Completion Completion { get; }

    public CompletionChoice Choice { get; }

    /// <summary>Those that work on it now, one for each expert.</summary>
    public IReadOnlyList<ExpertPeer> Replicas => _replicas;

    /// <summary>It must give its replicas up to any request.</summary>
    public bool Yields => _borrowed.Length > 0;

    /// <summary>It can no longer be the answer.</summary>
    public bool IsOut => State is RacerState.Failed or RacerState.Yielded || _stop.IsCancellationRequested;

    public RacerState State => _state;

    /// <summary>Lower for a sample that has stopped thinking earlier.</summary>
    public long Place { get; private set; }

    /// <summary>Completes when it has a replica of each expert, or has a token, or has failed.</summary>
    public Task Seated => _seated.Task;

    /// <summary>Completes when it no longer thinks.</summary>
    public Task Settled => _settled.Task;

    /// <summary>Ends with its answer, or with what stopped it.</summary>
    public Task Writing { get; private set; } = Task.CompletedTask;

    public void Start(Func<Racer, CancellationToken, Task> write) => Writing = Task.Run(async () =>
    {
        try
        {
            await write(this, _stop.Token);
        }
        finally
        {
            if (!_stop.IsCancellationRequested)
                Settle(RacerState.Failed);
        }
    }, CancellationToken.None);

    /// <summary>A failure then costs only this sample. Otherwise it would move to a rival's replica, and end that one too.</summary>
    public void Stay()
    {
        if (_replicas is var now && now.Length == _experts)
            _routing.Pin(now);
    }

    /// <summary>From now on its sessions count as a request's.</summary>
    public void EndLoan()
    {
        IdleReplicas.Return(_borrowed);
        _borrowed = [];
    }

    /// <summary>From now on it is an ordinary answer, which any replica may continue.</summary>
    public void Choose()
    {
        _routing.Pin(null);
        _chosen.SetResult();
    }

    /// <summary>Has no effect once it has stopped thinking.</summary>
    /// <returns>Whether it was still thinking.</returns>
    public bool Settle(RacerState state)
    {
        lock (_settled)
        {
            if (_state != RacerState.Thinking)
                return false;
            (Place, _state) = (Interlocked.Increment(ref _finishes), state);
        }
        _seated.TrySetResult();
        _settled.SetResult();
        return true;
    }

    /// <summary>It never fails.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        EndLoan();
    }

    public SampleReport Report(bool isChosen) => new([.. Replicas.Select(peer => peer.Replica.Name.Value)], State switch
    {
        RacerState.Thinking => "thinking",
        RacerState.Ended => "ended",
        RacerState.CutOff => "cut_off",
        RacerState.NoReasoning => "no_reasoning",
        RacerState.Failed => "failed",
        _ => "yielded",
    }, Choice.TokenCount, isChosen);

    public void Dispose() => _stop.Dispose();

    void IAnswerObserver.OnAsked(ExpertPeer replica)
    {
        _replicas = [.. _replicas.Where(peer => peer.Id != replica.Id), replica];
        if (_replicas.Length == _experts)
            _seated.TrySetResult();
    }

    ValueTask IChoiceOutlet.WriteAsync(AnswerEvent.Grown grown, CancellationToken cancellationToken)
    {
        if (!Choice.IsHeld)
            return _outlet?.WriteAsync(grown, cancellationToken) ?? default;
        _seated.TrySetResult();
        var state = Judge();
        if (state == RacerState.Thinking && !_chosen.Task.IsCompleted)
            return default;
        if (state != RacerState.Thinking)
            Settle(state);
        return ReleaseAsync(grown, cancellationToken);
    }

    /// <remarks>With the request's token, since a sample that is stopped must not leave half an event behind.</remarks>
    ValueTask IChoiceOutlet.WriteProgressAsync(AnswerEvent.Progressed progressed, CancellationToken cancellationToken) =>
        _outlet is not null && !Yields ? _outlet.WriteProgressAsync(progressed, _aborted) : default;

    private static TaskCompletionSource Signal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private RacerState Judge() => Choice.ThoughtPhase switch
    {
        ThoughtPhase.Skipped => RacerState.NoReasoning,
        ThoughtPhase.Ended when Choice.Finish != FinishReason.Length && !(Choice.ThoughtTokens >= Choice.ThoughtBudget) => RacerState.Ended,
        ThoughtPhase.Open when Choice.Finish == FinishReason.None => RacerState.Thinking,
        _ => RacerState.CutOff,
    };

    /// <summary>A stream gets the thought token by token, as without a race. Some clients refuse a long event.</summary>
    private async ValueTask ReleaseAsync(AnswerEvent.Grown grown, CancellationToken cancellationToken)
    {
        await _chosen.Task.WaitAsync(cancellationToken);
        foreach (var _ in Choice.Release())
            await _outlet!.WriteAsync(grown, cancellationToken);
    }
}
