using System.Collections.Concurrent;
using Mesh.Contracts.Experts;

namespace Mesh.Pools.Servers;

/// <summary>The start of a conversation, up to the end of one of its messages.</summary>
/// <param name="Tokens">About so many tokens long.</param>
public readonly record struct PromptPrefix(int Hash, int Tokens);

/// <summary>What this router has measured of one model on one server, and which conversations it has sent there. Safe for concurrent use.</summary>
public sealed class ServerPace(TimeProvider time)
{
    private const int MaxConversations = 512;

    /// <summary>The weight of a new measurement.</summary>
    private const double Smoothing = 0.3;

    /// <summary>A server that was slow once gets no requests, so nothing would correct its figure.</summary>
    private static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    /// <summary>After a failure, other servers come first for so long.</summary>
    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<PromptPrefix, int> _counted = [];
    private HashSet<int> _newer = [], _older = [];
    private double _token, _promptToken;
    private long _measuredAt, _failedAt = long.MinValue;
    private int _writing;

    /// <summary>Null until an answer was measured.</summary>
    public ExpertSpeed? Speed => _token > 0 ? new((float)(1 / _token), _promptToken > 0 ? (float)(1 / _promptToken) : 0, 0) : null;

    /// <summary>The server's time for one token, over all answers that it writes together. Null: it is not known.</summary>
    internal double? TokenSeconds => _token > 0 && time.GetElapsedTime(_measuredAt) < MaxAge ? _token : null;

    internal double? PromptTokenSeconds => _promptToken > 0 && TokenSeconds is not null ? _promptToken : null;

    internal bool HasFailed => _failedAt != long.MinValue && time.GetElapsedTime(_failedAt) < FailurePause;

    /// <summary>The answers that have begun. Others wait in the server's queue.</summary>
    internal int Writing => Volatile.Read(ref _writing);

    /// <summary>The tokens that the server has counted for a start of this conversation; 0 if it has counted none.</summary>
    public int CountedTokens(IEnumerable<PromptPrefix> prefixes) => prefixes.Max(prefix => _counted.GetValueOrDefault(prefix));

    public void OnCounted(PromptPrefix conversation, int tokens)
    {
        if (_counted.Count >= MaxConversations)
            _counted.Clear();
        _counted[conversation] = tokens;
    }

    /// <summary>Another server has answered this conversation, so its next turn shall not come here.</summary>
    public void Forget(PromptPrefix conversation)
    {
        lock (_gate)
        {
            _newer.Remove(conversation.Hash);
            _older.Remove(conversation.Hash);
        }
    }

    internal void AddWriting(int count) => Interlocked.Add(ref _writing, count);

    internal void OnFailed() => _failedAt = time.GetTimestamp();

    internal void OnAnswer(double tokenSeconds) => (_token, _measuredAt) = (Smooth(TokenSeconds, tokenSeconds), time.GetTimestamp());

    internal void OnPrompt(double tokenSeconds) => _promptToken = Smooth(PromptTokenSeconds, tokenSeconds);

    internal void Remember(PromptPrefix conversation)
    {
        lock (_gate)
        {
            if (_newer.Count >= MaxConversations)
                (_older, _newer) = (_newer, []);
            _newer.Add(conversation.Hash);
        }
    }

    /// <summary>The tokens at the start of a conversation that the server has read.</summary>
    internal int KnownTokens(IReadOnlyList<PromptPrefix> prefixes)
    {
        lock (_gate)
            return prefixes.LastOrDefault(prefix => _newer.Contains(prefix.Hash) || _older.Contains(prefix.Hash)).Tokens;
    }

    private static double Smooth(double? known, double measured) => known + Smoothing * (measured - known) ?? measured;
}
