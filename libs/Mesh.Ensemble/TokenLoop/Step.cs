using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>One question at a time on its way to an expert and back, with the buffers that are used again and again. Any thread may bring its end.</summary>
internal sealed class Step
{
    private const int None = 0, UnderWay = 1, Ended = 2, Abandoned = 3;
    private const long MaxUnshared = 100 * TimeSpan.TicksPerMillisecond;
    private readonly Action _onCompleted, _goHome;
    private ConfiguredValueTaskAwaitable.ConfiguredValueTaskAwaiter _awaiter;
    private CancellationTokenSource _cancellation = new();
    private TimeProvider _time = null!;
    private Signal _signal = null!;
    private StepUnderWay _load;
    private int _state;
    private long _unshared;
    private volatile Advance? _progress;
    private IReadOnlyList<PromptImage> _images = [];
    private (IExpertChannel Plain, ImageChannel WithImages)? _channel;

    /// <param name="goHome">Called when a step ends that was <see cref="Abandon"/>ed.</param>
    public Step(Action goHome) => (_onCompleted, _goHome) = (OnCompleted, goHome);

    /// <summary>While the step is under way, this and <see cref="Reply"/> are the channel's.</summary>
    public StepRequest Request { get; } = new();
    public StepReply Reply { get; } = new();
    public Exception? Failure { get; private set; }
    public long StartedAt { get; private set; }
    public long EndedAt { get; private set; }

    /// <summary>The replies of one burst share the wait for the first, so that each shows the pace of the stream.</summary>
    public TimeSpan Elapsed { get; private set; }

    public bool IsUnderWay => Volatile.Read(ref _state) == UnderWay;

    /// <summary>The replica's other sessions when the step was sent.</summary>
    public int Others { get; private set; }

    /// <summary>Brings saved states to the replica before the next step, once.</summary>
    public Func<CancellationToken, Task>? Fetch { get; set; }

    /// <summary>The furthest that the expert has reported of this step; null: nothing.</summary>
    public Advance? Progress => _progress;

    /// <summary>A session begins.</summary>
    /// <param name="signal">Set when a step ends.</param>
    public void Reset(TimeProvider time, Signal signal, IReadOnlyList<PromptImage>? images = null) => (_time, _signal, _state, _images) = (time, signal, None, images ?? []);

    /// <param name="translation">For an expert that reads the prompt otherwise.</param>
    /// <param name="hasSlid">See <see cref="Translation.StepAsync"/>.</param>
    public void Send(ExpertPeer peer, long now, Translation? translation = null, bool hasSlid = false)
    {
        if (_cancellation.IsCancellationRequested)
            _cancellation = new();
        (StartedAt, Failure, Others, _load) = (now, null, peer.Load.AllSessions - 1, peer.Load.Begin(_time));
        _progress = null;
        Volatile.Write(ref _state, UnderWay);
        try
        {
            var step = Fetch is null ? Ask(ChannelOf(peer), translation, hasSlid) : FetchAndAskAsync(ChannelOf(peer), translation, hasSlid);
            _awaiter = step.ConfigureAwait(true).GetAwaiter();
        }
        catch (Exception failure)
        {
            End(failure);
            return;
        }
        if (_awaiter.IsCompleted)
            OnCompleted();
        else
            _awaiter.UnsafeOnCompleted(_onCompleted);
    }

    /// <summary>For <see cref="StepRequest.OnProgress"/>.</summary>
    public void OnProgress(ProgressReport report)
    {
        if (report.Processed <= _progress?.Report.Processed)
            return;
        _progress = new(report, _time.GetElapsedTime(0).Ticks - StartedAt);
        _signal.Set();
    }

    /// <summary>Gives up the step under way, if any; it still ends in its own time.</summary>
    public void Cancel() => _cancellation.Cancel();

    /// <summary>The session is over: the buffers go home, at once or when the step has ended.</summary>
    public void Abandon()
    {
        (_images, _channel) = ([], null);
        if (Interlocked.CompareExchange(ref _state, Abandoned, UnderWay) != UnderWay)
            _goHome();
    }

    private ValueTask Ask(IExpertChannel channel, Translation? translation, bool hasSlid) => translation is null
        ? channel.StepAsync(Request, Reply, _cancellation.Token)
        : translation.StepAsync(channel, Request, Reply, hasSlid, _cancellation.Token);

    private async ValueTask FetchAndAskAsync(IExpertChannel channel, Translation? translation, bool hasSlid)
    {
        (var fetch, Fetch) = (Fetch!, null);
        await fetch(_cancellation.Token);
        _cancellation.Token.ThrowIfCancellationRequested();
        // The fetch says nothing of the replica's pace.
        StartedAt = _time.GetElapsedTime(0).Ticks;
        var step = Ask(channel, translation, hasSlid);
        // The session's release may have overtaken this step.
        if (_cancellation.IsCancellationRequested)
            channel.Release(Request.Session);
        await step;
    }

    private IExpertChannel ChannelOf(ExpertPeer peer)
    {
        if (_images.Count > 0 && _channel?.Plain != peer.Channel)
            _channel = (peer.Channel, new(peer.Channel, _images));
        return _channel?.WithImages ?? peer.Channel;
    }

    private void OnCompleted()
    {
        try
        {
            _awaiter.GetResult();
            End(null);
        }
        catch (Exception failure)
        {
            End(failure);
        }
    }

    private void End(Exception? failure)
    {
        (Failure, EndedAt) = (failure, _time.GetElapsedTime(0).Ticks);
        var isAhead = failure is null && Reply.WasAhead;
        var waited = EndedAt - StartedAt + (isAhead ? _unshared : 0);
        var computed = Reply.ComputeMicroseconds * TimeSpan.TicksPerMicrosecond;
        _unshared = isAhead ? Math.Clamp(waited - computed, 0, MaxUnshared) : 0;
        Elapsed = new(waited - _unshared);
        _load.Dispose();
        var signal = _signal;
        if (Interlocked.CompareExchange(ref _state, Ended, UnderWay) == Abandoned)
            _goHome();
        else
            signal.Set();
    }

    /// <param name="Ticks">Since the step was sent.</param>
    internal sealed record Advance(ProgressReport Report, long Ticks);
}
