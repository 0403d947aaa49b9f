using Mesh.Contracts.Steps;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Which session has which sequence. A new session whose prompt begins like any other shares that one's cells (seq_cp in the unified cache tags them, nothing is copied), the common system prompt
/// above all. Every decode looks over all cells up to the last in use, so what finished sessions hold goes out of them (<see cref="BlockStore"/>) as soon as others work, and comes back for a prompt
/// that begins like it. Used by the loop's thread only.
/// </summary>
internal sealed partial class SequenceTable : IDisposable
{
    /// <summary>llama.cpp looks over cells in blocks of so many.</summary>
    private const int WorthClearing = 256;

    /// <summary>An end of at most so many tokens is read again in one decode. Keeping it would copy all before it, while the new prompt waits.</summary>
    private const int WorthKeeping = 16;

    private readonly DecodeContext _context;
    private readonly Sequence[] _sequences;
    private readonly Dictionary<SessionId, Sequence> _sessions = [];
    private readonly InferenceOptions _options;
    private readonly BlockStore? _store;
    private readonly StateSaver? _saver;
    private long _clock;
    private int _active;

    /// <param name="count">Most sessions at once.</param>
    /// <param name="capacity">Tokens of one.</param>
    /// <param name="store">Null: no session may use what another has computed.</param>
    public SequenceTable(DecodeContext context, int count, int capacity, int vocabulary, InferenceOptions options, BlockStore? store, CheckpointPlaces places)
    {
        (_context, _options) = (context, options);
        _sequences = [.. Enumerable.Range(0, count).Select(id => new Sequence(id, context.NumberOf(id), capacity, vocabulary))];
        Rewinder = new(context, store is not null && context.Memory.HasState ? places : null, store, MayWaitForDisk);
        if (store is null)
            return;
        (_store, _saver) = (store, new(context, store, _sequences, MayWaitForDisk, options.Time));
        (Loader, Saving) = (new(context, store, Rewinder, options.Time), new(_saver, store, _sequences, options.Time));
        LimitSaved(context.Cells, context.Sequences);
    }

    /// <summary>Null without a store, as is <see cref="Saving"/>.</summary>
    public StateLoader? Loader { get; }

    public IdleSaving? Saving { get; }

    /// <summary>Takes these sequences back to earlier tokens.</summary>
    public Rewinder Rewinder { get; }

    /// <summary>Sessions that have not ended. May be read from any thread.</summary>
    public int Active => Volatile.Read(ref _active);

    /// <inheritdoc cref="BlockStore.Pulse"/>
    public long Pulse => _store?.Pulse ?? 0;

    /// <summary>Whether a session may use a part of what another one has computed.</summary>
    public bool SharesPrefixes => _store is not null;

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

    /// <summary>Comes before <see cref="Allocate"/>.</summary>
    /// <returns>False: the session must wait, because the start of its prompt comes from disk.</returns>
    public bool Prepare(StepWork work)
    {
        if (Loader is null)
            return true;
        // The step of a session that has ended may still be under way.
        if (work.DiskWait is null && Array.TrueForAll(_sequences, IsFinished) && _context.Growth.IsInTheWayOf(work.Request.TokenCount)
            && !work.Request.Scope.IsSpare && !(work.Request.Scope.IsBackground && TryReserveSpare(Unread(work.Request))))
            Reset(work.Request.TokenCount);
        return !Loader.Waits(work, BestSequence(work.Request).Match.Saved);
    }

    /// <summary>
    /// A sequence for a new session, filled with the known text that saves its <paramref name="prompt"/> the most; null when every sequence is in use.
    /// <see cref="Rewinder.Resume"/> must cut it to the place where the session goes on. Until then it has the scope of that text.
    /// </summary>
    public Sequence? Allocate(StepRequest prompt, DiskWait? wait = null)
    {
        if (!prompt.Scope.IsSpare && _sessions.Count == _context.Sequences && _context.Growth.MoreSequences() == _context.Sequences)
            DropAbandoned();
        var common = 0;
        var sequence = Loader is null ? Free(default) : Begin(prompt, wait, out common);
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
        (sequence.Session, sequence.HasDrafts, sequence.Draws) = (default, false, null);
        Volatile.Write(ref _active, _sessions.Count);
        // Where nobody else works its cells cost nothing, and the next turn of a chat goes on right there.
        if (SharesPrefixes && !sequence.Scope.IsBackground && Array.Exists(_sequences, IsPersonAtWork))
            PutAside(except: null, WorthClearing);
        Saving?.OnSessionEnded();
        Ended?.Invoke(sequence);
    }

    /// <summary>Makes room for tokens to come.</summary>
    public void Reserve(int tokens)
    {
        if (CellsNeeded(tokens) is var cells && cells > _context.Cells)
            Grow(_context.Growth.CellsFor(cells), _context.Sequences);
    }

    /// <summary>Frees the cells of the least recently used sequence that nobody works on: finished ones first, then waiting sessions, which must catch up later.</summary>
    /// <remarks>Background work and what was only read ahead go before both.</remarks>
    public bool Evict()
    {
        Sequence? victim = null;
        foreach (var sequence in _sequences)
            if (!sequence.IsBusy && sequence.Length > 0 && (victim is null || Rank(sequence).CompareTo(Rank(victim)) < 0))
                victim = sequence;
        if (victim is null)
            return false;
        Empty(victim);
        return true;

        static (bool, bool, long) Rank(Sequence s) => (!(s.Scope.IsBackground || s.Scope.IsAhead), s.Session.Value != 0, s.LastUse);
    }

    /// <inheritdoc cref="Rewinder.PinDraftWindows"/>
    public bool PinDraftWindows(int batchTokens) => Rewinder.PinDraftWindows(_sequences.AsSpan(0, _context.Sequences), batchTokens);

    /// <summary>For a new context after a failure. What was saved goes too: an earlier decode may have failed unnoticed.</summary>
    public void Forget()
    {
        foreach (var sequence in _sequences)
            sequence.Truncate(0);
        _store?.Clear();
    }

    /// <summary>Drops an owner's texts. One that is in use goes when its session ends.</summary>
    public void Forget(ulong owner)
    {
        foreach (var sequence in _sequences.Where(one => (one.Length > 0 || !IsFinished(one)) && one.Scope.IsDeletedWith(owner)))
        {
            sequence.IsDeleted = true;
            if (IsFinished(sequence))
                Empty(sequence);
        }
    }

    /// <inheritdoc cref="IdleSaving.SaveAll"/>
    public void SaveAll()
    {
        Array.ForEach(_sequences, Rewinder.DropDrafts);
        Saving?.SaveAll();
    }

    public void Dispose()
    {
        Loader?.Dispose();
        Saving?.Dispose();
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
        var hasGrown = _context.Grow(cells, sequences, _store?.Bytes ?? 0);
        LimitSaved(_context.Cells, _context.Sequences);
        return hasGrown;
    }

    private void LimitSaved(int cells, int sequences) => _store?.SetRoom(this, _context.Budget.ForStore(cells, sequences), MayWaitForDisk());

    /// <summary>A slow disk must not stop an answer that has begun.</summary>
    private bool MayWaitForDisk() => !Array.Exists(_sequences, static one => one.Session.Value != 0 && one.Length >= one.PromptLength);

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
    private Sequence? Begin(StepRequest prompt, DiskWait? wait, out int common)
    {
        var (source, match) = BestSequence(prompt);
        var (stored, joined) = Loader!.Take(prompt, wait, match.Saved);
        using var state = joined;
        common = Math.Max(match.Common, stored.Match.Common);
        if (state is not null)
            source = null;
        if (!prompt.Scope.IsBackground)
            PutAside(except: source, WorthClearing);
        if (source is not null && IsFinished(source))
        {
            // Nobody's any more: it is taken over. Where the next turn has the answer in another form, nobody will ask for the old one.
            var shared = Math.Min(source.CommonPrefix(prompt.Tokens), source.Scope.SharedWith(prompt.Scope));
            var isNextTurn = prompt.TokenCount > source.PromptLength && source.PromptLength > 0 && source.PromptLength - shared <= WorthKeeping && shared > WorthKeeping;
            // Another owner may have no other copy, even of a short text.
            // Reading ahead would keep a conversation off the disk, and make it the first to go.
            if (source.Scope.Owner != prompt.Scope.Owner || (source.Length - shared > WorthKeeping && !isNextTurn)
                || (prompt.Scope.IsAhead && !source.Scope.IsAhead))
                _saver!.Save(source, maySpoil: false);
            return source;
        }
        if (Free(prompt.Scope) is not { } sequence)
            return null;
        if (source is not null)
            Rewinder.Copy(source, sequence);
        else if (state is not null)
            Restore(sequence, prompt, stored, state.Bytes);
        return sequence;
    }

    private void Restore(Sequence sequence, StepRequest prompt, StoredText text, NativeBlock state)
    {
        // Growing later would copy the state again.
        Reserve(Math.Max(text.Length, prompt.TokenCount));
        while (!_context.HasFailed && !Rewinder.TryRestore(sequence, prompt, text, state))
        {
            if (HasRoom())
                _store!.Drop(text.Blocks);
            if (HasRoom() || !Evict())
                return;
        }

        // Shared cells count twice here, so there may be room even if not.
        bool HasRoom() => _sequences.Sum(other => other.Length) + text.Length <= _context.Cells;
    }

    /// <returns>The one that saves a prompt the most decodes and how many, and the most tokens that any has in common with it.</returns>
    private (Sequence? Source, PromptMatch Match) BestSequence(StepRequest prompt)
    {
        var (source, common, saved) = ((Sequence?)null, 0, 0);
        foreach (var sequence in _sequences)
        {
            var match = sequence.IsDeleted ? default : PromptMatch.Of(prompt, sequence.Tokens, sequence.Scores, sequence.Scope);
            common = Math.Max(common, match.Common);
            if (match.Saved > saved && Rewinder.Reach(sequence, match.Saved, prompt.Scope) is var reach && reach > saved)
                (source, saved) = (sequence, reach);
        }
        return (source, new(common, saved));
    }
}
