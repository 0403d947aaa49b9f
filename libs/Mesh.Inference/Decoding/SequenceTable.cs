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

    /// <summary>So many tokens are copied back in about the time that one takes to decode.</summary>
    private const int CopiedPerDecoded = 256;

    private readonly DecodeContext _context;
    private readonly Sequence[] _sequences;
    private readonly Dictionary<SessionId, Sequence> _sessions = [];
    private readonly InferenceOptions _options;
    private readonly KeptPrefixes? _kept;
    private long _clock;
    private int _active;

    /// <param name="count">Most sessions at once.</param>
    /// <param name="capacity">Tokens of one.</param>
    /// <param name="share">Whether sessions may use what others have computed.</param>
    public SequenceTable(DecodeContext context, int count, int capacity, int vocabulary, InferenceOptions options, bool share, CheckpointPlaces places)
    {
        (_context, _options) = (context, options);
        _sequences = [.. Enumerable.Range(0, count).Select(id => new Sequence(id, context.NumberOf(id), capacity, vocabulary))];
        _kept = share ? new() : null;
        Rewinder = new(context, share && context.Memory.HasState ? places : null, () => _kept!.Limit(KeptRoom));
    }

    /// <summary>Takes these sequences back to earlier tokens.</summary>
    public Rewinder Rewinder { get; }

    /// <summary>Sessions that have not ended. May be read from any thread.</summary>
    public int Active => Volatile.Read(ref _active);

    /// <summary>Of checkpoints and kept conversations. May be read from any thread.</summary>
    public long SavedBytes => Rewinder.Bytes + (_kept?.Bytes ?? 0);

    /// <summary>Whether a session may use a part of what another one has computed.</summary>
    public bool SharesPrefixes => _kept is not null;

    /// <summary>Told of every sequence whose session has ended or was dropped.</summary>
    public Action<Sequence>? Ended { get; set; }

    private long KeptRoom => _context.Budget.ForKept(_context.Cells, _context.Sequences, Rewinder.Bytes);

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
    /// A sequence for a new session, filled with the known text that saves its <paramref name="prompt"/> the most; null when every sequence is in use.
    /// <see cref="Rewinder.Resume"/> must cut it to the place where the session goes on. Until then it has the scope of that text.
    /// </summary>
    public Sequence? Allocate(StepRequest prompt)
    {
        if (_sessions.Count == _context.Sequences && _context.Growth.MoreSequences() == _context.Sequences)
            DropAbandoned();
        // The step of a session that has ended may still be under way.
        if (_kept is not null && Array.TrueForAll(_sequences, IsFinished) && _context.Growth.IsInTheWayOf(prompt.TokenCount))
            Reset(prompt.TokenCount);
        var common = 0;
        var sequence = _kept is null ? Free() : Begin(prompt, _kept, out common);
        if (sequence is null)
            return null;
        (sequence.Session, sequence.PromptLength, sequence.Common) = (prompt.Session, prompt.TokenCount, common);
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
        (sequence.Session, sequence.HasDrafts) = (default, false);
        Volatile.Write(ref _active, _sessions.Count);
        // Where nobody else works its cells cost nothing, and the next turn of a chat goes on right there.
        if (_sessions.Count > 0 && _kept is not null)
            PutAside(except: null, WorthClearing);
        Ended?.Invoke(sequence);
    }

    /// <summary>Makes room for tokens to come.</summary>
    public void Reserve(int tokens)
    {
        foreach (var sequence in _sequences)
            tokens += sequence.Length;
        if (tokens > _context.Cells)
            Grow(_context.Growth.CellsFor(tokens), _context.Sequences);
    }

    /// <summary>How many tokens a prompt begins with are known here.</summary>
    public int Known(StepRequest prompt) => Math.Max(BestSequence(prompt).Match.Saved, BestKept(prompt).Match.Saved);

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
        Rewinder.Clear(victim);
        return true;

        static (bool, long) Rank(Sequence s) => (s.Session.Value != 0, s.LastUse);
    }

    /// <inheritdoc cref="Rewinder.PinDraftWindows"/>
    public bool PinDraftWindows(int batchTokens) => Rewinder.PinDraftWindows(_sequences.AsSpan(0, _context.Sequences), batchTokens);

    /// <summary>For a new context after a failure. What was saved goes too: an earlier decode may have failed unnoticed.</summary>
    public void Forget()
    {
        foreach (var sequence in _sequences)
            sequence.Truncate(0);
        _kept?.Limit(-1);
        Rewinder.Limit(-1);
    }

    public void Dispose()
    {
        _kept?.Dispose();
        Rewinder.Dispose();
    }

    private void Touch(Sequence sequence) => (sequence.LastUse, sequence.LastUseTime) = (++_clock, _options.Time.GetTimestamp());

    /// <summary>A router that died never releases its sessions: the one idle for longest gives way, if that is long enough.</summary>
    private void DropAbandoned()
    {
        Sequence? oldest = null;
        foreach (var sequence in _sessions.Values)
            if (!sequence.IsBusy && (oldest is null || sequence.LastUse < oldest.LastUse))
                oldest = sequence;
        if (oldest is not null && _options.Time.GetElapsedTime(oldest.LastUseTime) >= _options.SessionIdle)
            Release(oldest.Session);
    }

    /// <summary>What is saved beside the cache gives way to it.</summary>
    private bool Grow(int cells, int sequences)
    {
        if (cells == _context.Cells && sequences == _context.Sequences)
            return false;
        LimitSaved(cells, sequences);
        return _context.Grow(cells, sequences, SavedBytes);
    }

    private void LimitSaved(int cells, int sequences)
    {
        Rewinder.Limit(_context.Budget.ForCheckpoints(cells, sequences));
        _kept?.Limit(_context.Budget.ForKept(cells, sequences, Rewinder.Bytes));
    }

    /// <summary>While nobody uses a sequence: a new context for a prompt of so many tokens.</summary>
    private void Reset(int tokens)
    {
        PutAside(except: null, least: 0);
        LimitSaved(_context.Growth.CellsFor(tokens), sequences: 1);
        _context.Reset(tokens);
        LimitSaved(_context.Cells, _context.Sequences);
    }

    /// <summary>An empty sequence, or one that begins like the prompt.</summary>
    /// <param name="common">The most tokens that any known text has in common with it.</param>
    private Sequence? Begin(StepRequest prompt, KeptPrefixes all, out int common)
    {
        var (source, match) = BestSequence(prompt);
        var keptMatch = BestKept(prompt).Match;
        common = Math.Max(match.Common, keptMatch.Common);
        if (keptMatch.Saved > match.Saved)
            source = null;
        PutAside(except: source, WorthClearing);
        if (source is not null && IsFinished(source))
        {
            // Nobody's any more: it is taken over. Where the next turn has the answer in another form, nobody will ask for the old one.
            var shared = Math.Min(source.CommonPrefix(prompt.Tokens), source.Scope.SharedWith(prompt.Scope));
            var isNextTurn = prompt.TokenCount > source.PromptLength && source.PromptLength > 0 && source.PromptLength - shared <= WorthKeeping && shared > WorthKeeping;
            if (source.Length - shared > WorthKeeping && !isNextTurn)
                all.Keep(_context, source, KeptRoom);
            return source;
        }
        if (Free() is not { } sequence)
            return null;
        if (source is not null)
        {
            Rewinder.Copy(source, sequence);
            return sequence;
        }
        Reserve(BestKept(prompt).Kept?.Tokens.Length ?? 0);
        // Looked up anew: what was put aside, or a larger cache, may have taken its place.
        if (BestKept(prompt).Kept is { } kept)
            all.Restore(kept, _context, sequence);
        return sequence;
    }

    /// <summary>Takes what finished sessions hold out of the cells, if it is at least so many tokens.</summary>
    private void PutAside(Sequence? except, int least)
    {
        var held = 0;
        foreach (var sequence in _sequences)
            held += IsFinished(sequence) && sequence != except ? sequence.Length : 0;
        if (held < least)
            return;
        foreach (var sequence in _sequences)
            if (sequence != except && IsFinished(sequence))
                Empty(sequence);
    }

    private void Empty(Sequence sequence)
    {
        if (sequence.Length == 0)
            return;
        _kept?.Keep(_context, sequence, KeptRoom);
        Rewinder.Clear(sequence);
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
            return Grow(_context.Cells, _context.Growth.MoreSequences()) ? Free() : null;
        Empty(oldest);
        (oldest.PromptLength, oldest.Scope) = (0, default);
        return oldest;

        static long Key(Sequence s) => s.Length == 0 ? -1 : s.LastUse;
    }

    /// <returns>The one that saves a prompt the most decodes and how many, and the most tokens that any has in common with it.</returns>
    private (Sequence? Source, PromptMatch Match) BestSequence(StepRequest prompt)
    {
        var (source, common, saved) = ((Sequence?)null, 0, 0);
        foreach (var sequence in _sequences)
        {
            var match = PromptMatch.Of(prompt, sequence.Tokens, sequence.Scores, sequence.Scope);
            common = Math.Max(common, match.Common);
            if (match.Saved > saved && Rewinder.Reach(sequence, match.Saved, prompt.Scope) is var reach && reach > saved)
                (source, saved) = (sequence, reach);
        }
        return (source, new(common, saved));
    }

    /// <inheritdoc cref="BestSequence"/>
    private (KeptPrefixes.Kept? Kept, PromptMatch Match) BestKept(StepRequest prompt)
    {
        var (best, common, saved) = ((KeptPrefixes.Kept?)null, 0, 0);
        foreach (var kept in _kept?.Entries ?? [])
        {
            var match = PromptMatch.Of(prompt, kept.Tokens, kept.Scores, kept.Scope);
            common = Math.Max(common, match.Common);
            if (match.Saved > saved && Rewinder.Reach(kept.Tokens, match.Saved, prompt.Scope) is var reach && reach > saved && reach >= kept.Tokens.Length / CopiedPerDecoded)
                (best, saved) = (kept, reach);
        }
        return (best, new(common, saved));
    }
}
