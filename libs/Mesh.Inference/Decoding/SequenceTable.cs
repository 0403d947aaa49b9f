using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Which session has which sequence. A new session whose prompt begins like any other shares that one's cells (seq_cp in the unified cache tags them, nothing is copied), the common system prompt
/// above all. Every decode looks over all cells up to the last in use, so what finished sessions hold goes out of them (<see cref="KeptPrefixes"/>) as soon as others work, and comes back for a prompt
/// that begins like it. Used by the loop's thread only.
/// </summary>
internal sealed class SequenceTable : IDisposable
{
    /// <summary>llama.cpp looks over cells in blocks of so many.</summary>
    private const int WorthClearing = 256;

    /// <summary>An end of at most so many tokens is read again in one decode. Keeping it would copy all before it, while the new prompt waits.</summary>
    private const int WorthKeeping = 16;

    private readonly DecodeContext _context;
    private readonly Sequence[] _sequences;
    private readonly Dictionary<SessionId, Sequence> _sessions = [];
    private readonly InferenceOptions _options;
    private readonly KeptPrefixes? _kept;
    private readonly bool _canCut;
    private long _clock;
    private int _active;

    /// <param name="count">Most sessions at once.</param>
    /// <param name="capacity">Tokens of one.</param>
    /// <param name="share">Whether sessions may use what others have computed.</param>
    /// <param name="canCut">The model can drop the end of a sequence.</param>
    public SequenceTable(DecodeContext context, int count, int capacity, int vocabulary, InferenceOptions options, bool share, bool canCut)
    {
        (_context, _options, _canCut) = (context, options, canCut);
        _sequences = [.. Enumerable.Range(0, count).Select(id => new Sequence(id, context.NumberOf(id), capacity, vocabulary))];
        _kept = share ? new(canCut) : null;
    }

    /// <summary>Sessions that have not ended. May be read from any thread.</summary>
    public int Active => Volatile.Read(ref _active);

    /// <inheritdoc cref="KeptPrefixes.Bytes"/>
    public long KeptBytes => _kept?.Bytes ?? 0;

    /// <summary>Whether a session may use a part of what another one has computed.</summary>
    public bool SharesPrefixes => _kept is not null && _canCut;

    /// <summary>Told of every sequence whose session has ended or was dropped.</summary>
    public Action<Sequence>? Ended { get; set; }

    public Sequence? Find(SessionId session)
    {
        if (_sessions.GetValueOrDefault(session) is not { } sequence)
            return null;
        Touch(sequence);
        return sequence;
    }

    /// <summary>As <see cref="Find"/>, and it counts as no use.</summary>
    public Sequence? Look(SessionId session) => _sessions.GetValueOrDefault(session);

    /// <summary>
    /// A sequence for a new session, filled with as much of its <paramref name="prompt"/> as is known here; null when every sequence is in use.
    /// </summary>
    public Sequence? Allocate(StepRequest prompt)
    {
        if (_sessions.Count == _sequences.Length)
            DropAbandoned();
        var sequence = _kept is null ? Free() : Begin(prompt, _kept);
        if (sequence is null)
            return null;
        sequence.Session = prompt.Session;
        Touch(sequence);
        _sessions.Add(prompt.Session, sequence);
        Volatile.Write(ref _active, _sessions.Count);
        return sequence;
    }

    /// <summary>Ends a session; its tokens stay for others.</summary>
    public void Release(SessionId session)
    {
        if (!_sessions.Remove(session, out var sequence))
            return;
        sequence.Session = default;
        Volatile.Write(ref _active, _sessions.Count);
        // Where nobody else works its cells cost nothing, and the next turn of a chat goes on right there.
        if (_sessions.Count > 0 && _kept is not null)
            PutAside(_kept, except: null);
        Ended?.Invoke(sequence);
    }

    /// <summary>Makes room for tokens to come.</summary>
    public void Reserve(int tokens)
    {
        foreach (var sequence in _sequences)
            tokens += sequence.Length;
        if (tokens <= _context.Cells)
            return;
        _kept?.Limit(_context.RoomWhileGrowing(tokens));
        if (_context.Grow(tokens))
            _kept?.Limit(_context.Room);
    }

    /// <summary>How many tokens a prompt begins with are known here.</summary>
    public int Known(StepRequest prompt) => Math.Max(Best(prompt).Match.Saved, _kept?.Best(prompt).Match.Saved ?? 0);

    /// <summary>An empty sequence that no session has, and cells for so many tokens if there are any; null when every sequence is in use.</summary>
    public Sequence? Spare(int tokens)
    {
        Reserve(tokens);
        var sequence = Free();
        if (sequence is not null)
            Touch(sequence);
        return sequence;
    }

    /// <summary>Whether so many tokens more certainly fit into the cells.</summary>
    public bool HasRoom(int tokens) => _sequences.Sum(s => s.Length) + tokens <= _context.Cells;

    /// <summary>Frees the cells of the least recently used sequence that nobody works on: finished ones first, then waiting sessions, which must catch up later.</summary>
    public bool Evict()
    {
        Sequence? victim = null;
        foreach (var sequence in _sequences)
            if (!sequence.IsBusy && sequence.Length > 0 && (victim is null || Rank(sequence).CompareTo(Rank(victim)) < 0))
                victim = sequence;
        if (victim is null)
            return false;
        Cut(victim, 0);
        return true;

        static (bool, long) Rank(Sequence s) => (s.Session.Value != 0, s.LastUse);
    }

    /// <summary>Drops all from <paramref name="length"/> on; all there is where the model cannot drop a part.</summary>
    public void Cut(Sequence sequence, int length)
    {
        if (sequence.Length <= length)
            return;
        if (!_context.Remove(sequence.Id, length))
            _context.Remove(sequence.Id, length = 0);
        sequence.Truncate(length);
    }

    /// <summary>After an aborted or failed decode: believe the cache, not the plan.</summary>
    public void Resync(Sequence sequence)
    {
        var length = _context.LastPosition(sequence.Id) + 1;
        if (length > sequence.Length)
            _context.Remove(sequence.Id, sequence.Length);
        sequence.Truncate(length);
    }

    public void Dispose() => _kept?.Dispose();

    private void Touch(Sequence sequence) => (sequence.LastUse, sequence.LastUseTime) = (++_clock, _options.Time.GetTimestamp());

    /// <summary>A router that died never releases its sessions: the one idle for longest gives way, if that is long enough.</summary>
    private void DropAbandoned()
    {
        Sequence? oldest = null;
        foreach (var sequence in _sequences)
            if (!sequence.IsBusy && (oldest is null || sequence.LastUse < oldest.LastUse))
                oldest = sequence;
        if (oldest is not null && _options.Time.GetElapsedTime(oldest.LastUseTime) >= _options.SessionIdle)
            Release(oldest.Session);
    }

    /// <summary>An empty sequence, or one that begins like the prompt.</summary>
    private Sequence? Begin(StepRequest prompt, KeptPrefixes all)
    {
        var (source, (shared, saved)) = Best(prompt);
        if (all.Best(prompt).Match.Saved > saved)
            source = null;
        PutAside(all, except: source);
        if (source is not null && IsFinished(source))
        {
            // Nobody's any more: it is taken over.
            if (source.Length - shared > WorthKeeping)
                all.Keep(_context, source, _context.Room);
            Cut(source, shared);
            return source;
        }
        if (Free() is not { } sequence)
            return null;
        if (source is not null)
        {
            _context.Share(source.Id, sequence.Id, shared);
            sequence.Fill(source.Tokens[..shared], source.Scores[..shared]);
            return sequence;
        }
        Reserve(all.Best(prompt).Kept?.Tokens.Length ?? 0);
        // Looked up anew: what was put aside, or a larger cache, may have taken its place.
        if (all.Best(prompt) is ({ } kept, var match) && all.Restore(kept, _context, sequence))
            Cut(sequence, match.Common);
        return sequence;
    }

    /// <summary>Takes what finished sessions hold out of the cells, once it is so much that a decode notices.</summary>
    private void PutAside(KeptPrefixes all, Sequence? except)
    {
        var held = 0;
        foreach (var sequence in _sequences)
            held += IsFinished(sequence) && sequence != except ? sequence.Length : 0;
        if (held < WorthClearing)
            return;
        foreach (var sequence in _sequences)
        {
            if (sequence == except || !IsFinished(sequence) || sequence.Length == 0)
                continue;
            all.Keep(_context, sequence, _context.Room);
            Cut(sequence, 0);
        }
    }

    private static bool IsFinished(Sequence sequence) => sequence is { Session.Value: 0, IsBusy: false };

    /// <summary>The sequence that nobody has had for longest, emptied.</summary>
    private Sequence? Free()
    {
        Sequence? oldest = null;
        foreach (var sequence in _sequences.AsSpan(0, _context.Sequences))
            if (IsFinished(sequence) && (oldest is null || Key(sequence) < Key(oldest)))
                oldest = sequence;
        if (oldest is null)
            return _context.GrowSequences() ? Free() : null;
        if (oldest.Length > 0)
            _kept?.Keep(_context, oldest, _context.Room);
        Cut(oldest, 0);
        return oldest;

        static long Key(Sequence s) => s.Length == 0 ? -1 : s.LastUse;
    }

    private (Sequence? Source, PromptMatch Match) Best(StepRequest prompt)
    {
        var (source, match) = ((Sequence?)null, default(PromptMatch));
        foreach (var sequence in _sequences)
            if (PromptMatch.Of(prompt, sequence.Tokens, sequence.Scores) is var its && its.Saved > match.Saved && (_canCut || (its.Saved == sequence.Length && IsFinished(sequence))))
                (source, match) = (sequence, its);
        return (source, match);
    }
}
