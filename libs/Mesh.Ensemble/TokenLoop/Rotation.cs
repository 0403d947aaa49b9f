using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>What a pool with more experts than a session takes remembers: when each had its last turn, and who has read which conversation. Safe for concurrent use.</summary>
public sealed class Rotation
{
    /// <summary>Conversations of one generation; two are kept.</summary>
    private const int Generation = 4096;

    /// <summary>Twice the largest mesh. Beyond it, names of experts that are gone have piled up.</summary>
    private const int MaxExperts = 1 << 18;

    private readonly Lock _gate = new();
    private readonly Dictionary<ExpertId, long> _last = [];
    private Dictionary<ulong, ExpertId[]> _newer = [], _older = [];
    private long _sessions;

    /// <summary>A hash that stands in for chance where a request must be repeatable.</summary>
    public static ulong KeyOf(ReadOnlySpan<int> prompt, long? seed)
    {
        var hash = PromptMarks.Empty + (ulong)(seed ?? 0);
        foreach (var token in prompt)
            hash = PromptMarks.Add(hash, token);
        return hash;
    }

    /// <summary>The experts of the owner's latest session whose whole prompt this longer one begins with. The same prompt again is a new conversation.</summary>
    /// <param name="forgets">A conversation goes on once. Otherwise one text that many prompts begin with would keep its experts for ever.</param>
    internal ExpertId[] ExpertsBefore(ReadOnlySpan<int> prompt, ulong owner, bool forgets)
    {
        lock (_gate)
        {
            var (hash, key, experts) = (PromptMarks.Empty + owner, 0UL, Array.Empty<ExpertId>());
            foreach (var token in prompt[..^1])
                if (_newer.TryGetValue(hash = PromptMarks.Add(hash, token), out var found) || _older.TryGetValue(hash, out found))
                    (key, experts) = (hash, found);
            if (forgets && !_newer.Remove(key))
                _older.Remove(key);
            return experts;
        }
    }

    /// <summary>The number of a session that begins.</summary>
    internal long Next() => Interlocked.Increment(ref _sessions) - 1;

    /// <summary>The number of the last session that chose the expert; -1 if none did.</summary>
    internal long LastOf(ExpertId expert)
    {
        lock (_gate)
            return _last.GetValueOrDefault(expert, -1);
    }

    internal void Record(ReadOnlySpan<int> prompt, ulong owner, ExpertId[] experts, long session)
    {
        var key = KeyOf(prompt, (long)owner);
        lock (_gate)
        {
            if (_newer.Count == Generation)
                (_older, _newer) = (_newer, []);
            if (_last.Count >= MaxExperts)
                _last.Clear();
            _newer[key] = experts;
            foreach (var expert in experts)
                _last[expert] = session;
        }
    }
}
