using System.Collections.Concurrent;
using Mesh.Contracts.Steps;

namespace Mesh.Runner.Steps;

/// <summary>Counts the sessions that streams have served, and the tokens that their texts grew by. Safe for concurrent use.</summary>
public sealed class StepTally
{
    /// <summary>The members of an ensemble share a session, so its stream is part of the key.</summary>
    private readonly ConcurrentDictionary<(StepStream, SessionId), Lengths> _open = [];
    private long _requests, _tokens;

    public long Requests => Interlocked.Read(ref _requests);

    public long Tokens => Interlocked.Read(ref _tokens);

    public void Add(int requests, int tokens)
    {
        Interlocked.Add(ref _requests, requests);
        Interlocked.Add(ref _tokens, tokens);
    }

    internal void OnStep(StepStream stream, StepRequest step)
    {
        if (step.State is null && step.Position + step.TokenCount - step.Drafts is var length)
            _open.GetOrAdd((stream, step.Session), static (_, first) => new(first), length).Last = length;
    }

    /// <param name="accepted">The length that the router has accepted of what was computed ahead, or <see cref="int.MaxValue"/>.</param>
    internal void OnEnded(StepStream stream, SessionId session, int accepted)
    {
        if (_open.TryRemove((stream, session), out var lengths))
            Add(1, Math.Max(0, (accepted == int.MaxValue ? lengths.Last : accepted) - lengths.First) + 1);
    }

    private sealed class Lengths(int first)
    {
        public int First => first;

        public int Last { get; set; }
    }
}
