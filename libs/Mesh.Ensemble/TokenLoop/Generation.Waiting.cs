using System.Runtime.CompilerServices;

namespace Mesh.Ensemble.TokenLoop;

// How a round waits for its answers, and when it gives up.
internal sealed partial class Generation
{
    /// <summary>How often the routing is looked at while nobody can be asked: it brings no signal.</summary>
    private static readonly TimeSpan RoutingInterval = TimeSpan.FromMilliseconds(250);

    /// <exception cref="NoExpertException">There are none, and none came back.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask CollectAsync()
    {
        while (!IsCollected())
            await _signal.WaitAsync();
    }

    private async ValueTask CollectPromptAsync(Func<PromptProgress, CancellationToken, ValueTask> tell)
    {
        for (var told = -1; !IsCollected(); await _signal.WaitAsync())
            if (PromptProgress.Of(_roster.Lanes, _text.Count, new(Now - _round.BegunAt)) is { } progress && progress.Processed > told)
            {
                told = progress.Processed;
                await tell(progress, _cancellationToken);
            }
        await tell(new(_text.Count, Cached(), _text.Count, new(Now - _round.BegunAt)), _cancellationToken);
    }

    /// <summary>
    /// The sampler, the constraint and the gate stay as they are. Only the experts' sessions end, and their prompt caches keep the text.
    /// An expert without one would read it again, and round differently. So it keeps its session until somebody lacks the room.
    /// </summary>
    private async Task PauseAsync()
    {
        var crowded = _loop.Crowded;
        _roster.Suspend(onlyCached: true);
        var resumed = _request.Pause!.PauseAsync(_cancellationToken);
        if (await Task.WhenAny(resumed, crowded) != resumed)
            _roster.Suspend(onlyCached: false);
        await resumed;
    }

    /// <summary>Whether the round's answers are in, or as many of them as will be in time. If not, sets when to look again.</summary>
    private bool IsCollected()
    {
        _cancellationToken.ThrowIfCancellationRequested();
        var now = Now;
        _roster.Follow();
        _roster.Mend(now, isMidRound: true);
        if (_collecting.IsOver(now) is not { } wake)
            return true;
        if (_collecting.IsStarving)
        {
            _roster.Widen();
            _roster.Watch();
            CheckChains(now);
            var end = (_noneSince ??= now) + _routing.Options.NoExpertGrace.Ticks;
            // Nobody has answered, so no token is under way: others may be allowed by now.
            _routing.Follow(_text, _roster.Lanes);
            // An attempt that began in time may still show that somebody is back. Later ones are not waited for, or there might always be one.
            if (now >= end && _collecting.OldestAttempt >= end && !WaitsForLoading(_noneSince.Value))
                throw NoExpert();
            wake = Math.Min(wake, now < end ? Math.Min(end, now + RoutingInterval.Ticks) : now + RoutingInterval.Ticks);
        }
        Wake(wake);
        return false;
    }

    /// <summary>While nobody answers. A chain that cannot be mended gets no grace, since only a person brings its machine back.</summary>
    private void CheckChains(long now)
    {
        var (refusal, isAnyListed) = (default(string), false);
        foreach (var lane in _roster.Lanes)
        {
            isAnyListed |= lane.Seat.Replicas.Length > 0;
            // Nor does a machine that rests. The routing first gets a few turns to have another replica loaded.
            if (now - _noneSince > 4 * RoutingInterval.Ticks && _loop.Pool.RestOf(lane.Peer.Replica) is { } rest)
                refusal = $"The answer cannot go on. {rest}";
            if (!lane.Peer.Card.IsSplit)
                continue;
            // It was there while it kept the step waiting, so the grace begins anew.
            if (lane.State == LaneState.Dropped && lane.Step.Elapsed > _routing.Options.NoExpertGrace && _noneSince < lane.Step.EndedAt)
                _noneSince = lane.Step.EndedAt;
            if (_loop.Pool.RefusalOf(lane.Peer.Replica) is { } reason)
                refusal = $"The split model '{lane.Peer.Id}' cannot go on: {reason}";
        }
        if (refusal is not null && !isAnyListed && !WaitsForLoading(_noneSince ?? now))
            throw new NoExpertException(_fault = refusal);
    }

    /// <summary>A large model takes longer to load on another worker than the grace lasts.</summary>
    private bool WaitsForLoading(long since) => Now - since < _routing.Options.TokenTimeout.Ticks && _routing.AwaitsLoad;

    /// <summary>A timer takes 49 days at most, and waking early does no harm.</summary>
    private void Wake(long at) => _timer.Change(
        at == long.MaxValue ? Timeout.InfiniteTimeSpan : TimeSpan.FromTicks(Math.Clamp(at - Now, TimeSpan.TicksPerMillisecond, TimeSpan.TicksPerDay)), Timeout.InfiniteTimeSpan);

    private NoExpertException NoExpert()
    {
        if (_roster.Lanes is [var first, ..] lanes && lanes.TrueForAll(static lane => lane.FailsToCompute))
            return new(_fault = $"Expert '{first.Peer.Id}' {NoExpertException.ModelFault}") { IsModelFault = true };
        return new(_fault = _request.Only is { } only
            ? $"Expert '{only}' did not answer within {_routing.Options.NoExpertGrace.TotalSeconds:0.#} s."
            : $"No expert answered within {_routing.Options.NoExpertGrace.TotalSeconds:0.#} s.");
    }
}
