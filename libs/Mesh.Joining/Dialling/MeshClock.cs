namespace Mesh.Joining.Dialling;

/// <summary>The mesh's time: this machine's clock may be wrong by hours, or be set while it runs, and leases are a matter of seconds.</summary>
internal sealed class MeshClock(TimeProvider own) : TimeProvider
{
    private volatile Reading _last = new(own.GetUtcNow(), own.GetTimestamp());

    /// <summary>How far the mesh's time is ahead of this machine's.</summary>
    public TimeSpan Ahead => GetUtcNow() - own.GetUtcNow();

    public override long TimestampFrequency => own.TimestampFrequency;

    public override DateTimeOffset GetUtcNow()
    {
        var last = _last;
        return last.Time + own.GetElapsedTime(last.At);
    }

    public override long GetTimestamp() => own.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) => own.CreateTimer(callback, state, dueTime, period);

    /// <summary>Corrects it by the least that explains what a gateway said: when in between question and answer it said so is not known.</summary>
    /// <param name="told">What the time is.</param>
    /// <param name="took">From the question to the answer.</param>
    /// <returns>Whether it was wrong.</returns>
    public bool Set(DateTimeOffset told, TimeSpan took)
    {
        var (now, most) = (GetUtcNow(), told + took);
        if (now >= told && now <= most)
            return false;
        _last = new(now < told ? told : most, own.GetTimestamp());
        return true;
    }

    /// <param name="At">Its timestamp, which goes on evenly.</param>
    private sealed record Reading(DateTimeOffset Time, long At);
}
