using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Platform.Power;

namespace Mesh.Runner.Experts;

/// <summary>The open streams of one expert. Each router hears what the others ask of it, and when it leaves. Safe for concurrent use.</summary>
/// <param name="isAlive">Every frame is a sign of life, so an expert that stands still tells nothing of other routers.</param>
public sealed class RouterStreams(Func<bool> isAlive)
{
    /// <summary>As many as a router is sure to keep.</summary>
    private const int MaxMarks = 32 * PromptMarks.Max;

    private readonly Lock _gate = new();
    private readonly List<Member> _members = [];
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously), _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IDisposable? _awake;

    /// <summary>A ring of the last prompts' marks, and how many it has got in all.</summary>
    private ulong[]? _marks;
    private long _marked;
    private int _sessions;
    private bool _isLeaving;

    /// <summary>Sessions that the routers have not released.</summary>
    public int Sessions => Volatile.Read(ref _sessions);

    public Member Open(FrameSender notices)
    {
        var member = new Member(this, notices);
        lock (_gate)
        {
            _members.Add(member);
            // So a router that has just started finds the conversations that began at others.
            for (var at = Math.Max(0, _marked - MaxMarks); at < _marked; at = (at / PromptMarks.Max + 1) * PromptMarks.Max)
                notices.Prompt(_marks.AsSpan((int)(at % MaxMarks), (int)Math.Min(PromptMarks.Max - at % PromptMarks.Max, _marked - at)));
            if (_isLeaving)
                notices.Leaving();
            OnChanged();
        }
        return member;
    }

    /// <summary>Tells the routers that the expert leaves.</summary>
    /// <returns>Completes when they have released all sessions.</returns>
    public Task LeaveAsync()
    {
        lock (_gate)
        {
            if (!_isLeaving)
                _members.ForEach(member => member.Notices.Leaving());
            _isLeaving = true;
            OnChanged();
        }
        return _released.Task;
    }

    /// <summary>Ends the streams after what is still to be sent, such as the signed heads of the last sessions. For an expert that leaves.</summary>
    /// <returns>Completes when the routers have read that.</returns>
    public Task CloseAsync(string reason)
    {
        lock (_gate)
            _members.ForEach(member => member.Notices.Complete(reason));
        return _closed.Task;
    }

    /// <summary>To be called under the lock.</summary>
    private void OnChanged()
    {
        if (_sessions == 0)
            _awake?.Dispose();
        _awake = _sessions == 0 ? null : _awake ?? KeepAwake.Shared.Hold();
        foreach (var member in _members)
            if (_sessions - member.Sessions is var others && others != member.Told && isAlive())
                member.Notices.OtherSessions(member.Told = others);
        if (_isLeaving && _sessions == 0)
            _released.TrySetResult();
        if (_isLeaving && _members.Count == 0)
            _closed.TrySetResult();
    }

    private void Leave(Member member, string reason)
    {
        lock (_gate)
        {
            member.Notices.Leaving();
            member.Farewell = reason;
            member.EndIfLeft();
        }
    }

    private void Count(Member member, int change)
    {
        lock (_gate)
        {
            if (!_members.Contains(member))
                return;
            member.Sessions += change;
            _sessions += change;
            member.EndIfLeft();
            OnChanged();
        }
    }

    private void Share(Member from, ReadOnlySpan<int> prompt, CacheScope scope)
    {
        if (prompt.Length < PromptMarks.Block || !isAlive())
            return;
        Span<ulong> marks = stackalloc ulong[PromptMarks.Max];
        marks = marks[..PromptMarks.Write(prompt, marks, scope)];
        FrameSender[] others;
        lock (_gate)
        {
            _marks ??= new ulong[MaxMarks];
            foreach (var mark in marks)
                _marks[_marked++ % MaxMarks] = mark;
            others = _members.Count < 2 ? [] : OthersOf(from);
        }
        foreach (var other in others)
            other.Prompt(marks);
    }

    private FrameSender[] OthersOf(Member one) => [.. _members.Where(member => member != one).Select(member => member.Notices)];

    private void Remove(Member member)
    {
        lock (_gate)
        {
            if (_members.Remove(member))
                _sessions -= member.Sessions;
            OnChanged();
        }
    }

    /// <summary>One router's stream. Its sessions end with it.</summary>
    public sealed class Member(RouterStreams all, FrameSender notices) : IDisposable
    {
        public FrameSender Notices => notices;

        public int Sessions { get; set; }

        /// <summary>The number of other sessions that its router knows.</summary>
        public int Told { get; set; }

        /// <summary>Set once this stream alone is to end.</summary>
        internal string? Farewell { get; set; }

        /// <summary>Tells only this router that the expert leaves, and ends its stream when it has released all sessions.</summary>
        public void Leave(string reason) => all.Leave(this, reason);

        /// <param name="first">The first step of a session.</param>
        public void OnBegun(StepRequest first)
        {
            all.Count(this, 1);
            if (first.Position == 0)
                all.Share(this, first.Tokens[..^first.Drafts], first.Scope);
        }

        public void OnReleased() => all.Count(this, -1);

        public void Dispose() => all.Remove(this);

        internal void EndIfLeft()
        {
            if (Farewell is not null && Sessions == 0)
                notices.Complete(Farewell);
        }
    }
}
