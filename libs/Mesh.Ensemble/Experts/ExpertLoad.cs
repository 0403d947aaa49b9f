namespace Mesh.Ensemble.Experts;

/// <summary>What is under way at one replica, for as long as a connection lasts. Sums of atomic additions: no step waits for another, in whatever order they begin and end.</summary>
public sealed class ExpertLoad
{
    /// <summary>After a failure, so long no session chooses it while there is another replica.</summary>
    private static readonly TimeSpan Doubt = TimeSpan.FromSeconds(2);

    private int _outstanding, _sessions;
    private long _work, _tokens, _requests, _unread, _doubtedUntil = long.MinValue, _usedAt;
    private SavedPrompts? _saved;
    private volatile int _otherSessions;
    private volatile bool _isLeaving, _isSilent, _isLent;

    /// <summary>This router's sessions that it takes part in now.</summary>
    public int Sessions => Volatile.Read(ref _sessions);

    /// <summary>The sessions of other routers, as its worker last said.</summary>
    public int OtherSessions { get => _otherSessions; set => _otherSessions = value; }

    public int AllSessions => Sessions + OtherSessions;

    /// <summary>One of its sessions is an extra sample of a race, which ends when a request comes.</summary>
    public bool IsLent { get => _isLent; set => _isLent = value; }

    /// <summary>The sessions that a new request would share it with.</summary>
    public int LastingSessions => Math.Max(0, Sessions - (_isLent ? 1 : 0)) + OtherSessions;

    /// <summary>Tokens of this router's answers that it has voted on.</summary>
    public long Tokens => Interlocked.Read(ref _tokens);

    /// <summary>This router's sessions that it has taken part in.</summary>
    public long Requests => Interlocked.Read(ref _requests);

    /// <summary>Its worker is about to stop. It still answers, but sessions go to another replica if there is one.</summary>
    public bool IsLeaving { get => _isLeaving; set => _isLeaving = value; }

    /// <summary>A step is under way and several heartbeats are missing. Sessions do not wait for it if there is another replica.</summary>
    public bool IsSilent { get => _isSilent; set => _isSilent = value; }

    /// <summary>The last time in which it was <see cref="IsSilent"/>, from its last sign of life on. Null: it never was.</summary>
    public Silence? LastSilence { get; set; }

    /// <summary>Through this router and through others.</summary>
    public KnownPrompts Prompts { get; } = new();

    /// <summary>The timestamp at which <see cref="OtherSessions"/> has last changed.</summary>
    public long OthersAt { get; set; } = long.MinValue;

    internal SavedPrompts Saved => LazyInitializer.EnsureInitialized(ref _saved);

    /// <summary>Tokens of this router's prompts that it has yet to read.</summary>
    internal long Unread => Interlocked.Read(ref _unread);

    /// <summary>Steps that were sent and have not ended.</summary>
    public int Outstanding => Volatile.Read(ref _outstanding);

    /// <summary>
    /// Ticks that all steps together were under way up to <paramref name="now"/>; its growth by the time that passed is the mean of <see cref="Outstanding"/>. Read in the middle of a change it is
    /// wrong by all of <paramref name="now"/>; numbers that do not fit wrap.
    /// </summary>
    public long WorkUntil(long now) => unchecked(Interlocked.Read(ref _work) + Outstanding * now);

    /// <summary>A step begins; it ends when the result is disposed of, which is to happen once.</summary>
    /// <param name="time">The token loop's clock.</param>
    public StepUnderWay Begin(TimeProvider time)
    {
        Begin(time.GetElapsedTime(0).Ticks);
        return new(this, time);
    }

    /// <param name="now">Ticks of the token loop's clock, as in the other members.</param>
    internal bool IsSound(long now) => !_isLeaving && Answers(now);

    internal bool Answers(long now) => !_isSilent && now >= Volatile.Read(ref _doubtedUntil);

    internal void OnFailed(long now) => Volatile.Write(ref _doubtedUntil, now + Doubt.Ticks);

    internal void OnUsed(long now) => Volatile.Write(ref _usedAt, now);

    /// <summary>Since its last session of this router ended.</summary>
    internal TimeSpan IdleFor(long now) => TimeSpan.FromTicks(Sessions > 0 ? 0 : now - Volatile.Read(ref _usedAt));

    public void AddSessions(int count) => Interlocked.Add(ref _sessions, count);

    public void AddRequest() => Interlocked.Increment(ref _requests);

    public void AddTokens(int count) => Interlocked.Add(ref _tokens, count);

    internal void AddUnread(int tokens) => Interlocked.Add(ref _unread, tokens);

    /// <param name="now">Ticks of the token loop's clock.</param>
    internal void Begin(long now)
    {
        Interlocked.Add(ref _work, unchecked(-now));
        Interlocked.Increment(ref _outstanding);
    }

    internal void End(long now)
    {
        Interlocked.Add(ref _work, now);
        Interlocked.Decrement(ref _outstanding);
    }
}

/// <summary>Between two timestamps.</summary>
public sealed record Silence(long Since, long Until);

/// <summary>A step that counts in its expert's load.</summary>
public readonly struct StepUnderWay(ExpertLoad load, TimeProvider time) : IDisposable
{
    public void Dispose() => load.End(time.GetElapsedTime(0).Ticks);
}
