using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

// Who gives way when sequences or cells are short. Background work goes first, and spare work takes nothing that people use.
internal sealed partial class SequenceTable
{
    /// <summary>The newest session that may use only spare room. Null also where nothing is cached, so that nobody can lose any.</summary>
    public Sequence? NewestSpare()
    {
        Sequence? newest = null;
        foreach (var sequence in _sequences)
            if (sequence.Scope.IsSpare && !IsFinished(sequence) && sequence.LastUse > (newest?.LastUse ?? -1))
                newest = sequence;
        return SharesPrefixes ? newest : null;
    }

    /// <summary>Makes room for a new session, if that costs no person's text.</summary>
    public bool TryReserveSpare(StepRequest prompt) =>
        (OldestFinished() is { } free && !HasPersonsText(free) || TryAddSequence()) && TryReserveSpare(Unread(prompt));

    /// <summary>Makes room for tokens to come, if that costs no person's text.</summary>
    public bool TryReserveSpare(int tokens)
    {
        var needed = CellsNeeded(tokens);
        return needed <= _context.Cells
            || (_context.Growth.Rounded(needed) is var cells && cells >= needed && TryGrowSpare(cells, _context.Sequences));
    }

    private static bool IsFinished(Sequence sequence) => sequence is { Session.Value: 0, IsBusy: false };

    /// <summary>A session that reads ahead.</summary>
    /// <param name="owner">Null: anybody's.</param>
    public Sequence? FindAhead(ulong? owner)
    {
        foreach (var sequence in _sessions.Values)
            if (sequence.Scope.IsAhead && (owner ?? sequence.Scope.Owner) == sequence.Scope.Owner)
                return sequence;
        return null;
    }

    /// <summary>The session of the Batch API that has the fewest tokens.</summary>
    public Sequence? FindLine() => _sessions.Values.Where(static one => one.Scope.IsBatch).MinBy(static one => one.Length);

    /// <summary>Whether a person has a session that its router has not abandoned.</summary>
    public bool IsAnyoneAtWork() => Array.Exists(_sequences,
        one => IsPersonAtWork(one) && (one.IsBusy || _options.Time.GetElapsedTime(one.LastUseTime) < _options.SessionIdle));

    /// <summary>
    /// Whether a prompt may be read ahead. The cache must not leave the GPU for it, and the conversations that leave the cells must be kept.
    /// </summary>
    public bool HasRoomAhead(StepRequest prompt)
    {
        var (growth, cells) = (_context.Growth, _context.Growth.Rounded(prompt.TokenCount));
        if (growth.IsOnGpu && cells > _context.Cells && !growth.CanGrowInPlace(cells, _context.Sequences))
            return false;
        if (_store is null or { HasDisk: true })
            return SharesPrefixes;
        var source = BestSequence(prompt).Source;
        var bytes = _sequences.Where(one => HasPersonsText(one) && !one.Scope.IsAhead && !(one == source && IsContinued(one)))
            .Sum(one => _context.Budget.SavedBytes(one.Length));
        return bytes == 0 || _store.HasRoomFor(bytes);

        bool IsContinued(Sequence one) => one.Scope.Owner == prompt.Scope.Owner && one.PromptLength - one.CommonPrefix(prompt.Tokens) <= WorthKeeping;
    }

    private static bool IsPersonAtWork(Sequence sequence) => sequence is { Session.Value: not 0, Scope: { IsBackground: false, IsAhead: false } };

    private static bool HasPersonsText(Sequence sequence) => sequence is { Length: > 0, Scope.IsBackground: false };

    private int Unread(StepRequest prompt) => prompt.TokenCount - BestSequence(prompt).Match.Saved;

    /// <summary>With so many more tokens. The cache does not grow to keep finished background work, so this drops it.</summary>
    private int CellsNeeded(int tokens)
    {
        foreach (var sequence in _sequences)
            tokens += sequence.Length;
        foreach (var sequence in _sequences)
            if (tokens > _context.Cells && sequence.Scope.IsBackground && IsFinished(sequence))
            {
                tokens -= sequence.Length;
                Empty(sequence);
            }
        return tokens;
    }

    private bool TryAddSequence() => _context.Sequences < _sequences.Length && TryGrowSpare(_context.Cells, _context.Sequences + 1);

    /// <summary>A cache does not shrink. So the store must keep room for its texts, and for those that are still in the cells.</summary>
    private bool TryGrowSpare(int cells, int sequences)
    {
        var unsaved = 0L;
        foreach (var sequence in _sequences)
            unsaved += HasPersonsText(sequence) ? _context.Budget.SavedBytes(sequence.Length) : 0;
        var room = _context.Budget.ForStore(cells, sequences);
        return _store?.WouldKeepAll(this, room with { Total = room.Total - unsaved }) == true
            && _context.Growth.CanGrowInPlace(cells, sequences) && Grow(cells, sequences);
    }

    /// <summary>Takes what finished sessions hold out of the cells, if it is at least so many tokens.</summary>
    private void PutAside(Sequence? except, int least)
    {
        foreach (var isBackground in (ReadOnlySpan<bool>)[true, false])
        {
            var held = 0;
            foreach (var sequence in _sequences)
                held += Goes(sequence, isBackground) ? sequence.Length : 0;
            foreach (var sequence in _sequences)
                if (held >= least && Goes(sequence, isBackground))
                    Empty(sequence);
        }

        bool Goes(Sequence one, bool isBackground) => one != except && IsFinished(one) && one.Scope.IsBackground == isBackground;
    }

    private void Empty(Sequence sequence)
    {
        if (sequence.Length == 0)
            return;
        Rewinder.DropDrafts(sequence);
        _saver?.Save(sequence, maySpoil: true);
        Rewinder.Clear(sequence);
    }

    /// <summary>The sequence that is missed least, emptied for a session of this scope.</summary>
    private Sequence? Free(CacheScope scope)
    {
        var oldest = OldestFinished();
        if (scope.IsBackground && (oldest is null || HasPersonsText(oldest)))
        {
            if (TryAddSequence())
                return Free(scope);
            if (scope.IsSpare)
                return null;
        }
        if (oldest is null)
            return Grow(_context.Cells, _context.Growth.MoreSequences()) ? Free(scope) : null;
        Empty(oldest);
        (oldest.PromptLength, oldest.Scope, oldest.IsDeleted) = (0, default, false);
        return oldest;
    }

    private Sequence? OldestFinished()
    {
        Sequence? oldest = null;
        foreach (var sequence in _sequences.AsSpan(0, _context.Sequences))
            if (IsFinished(sequence) && (oldest is null || Rank(sequence).CompareTo(Rank(oldest)) < 0))
                oldest = sequence;
        return oldest;

        static (bool, long) Rank(Sequence s) => (HasPersonsText(s), s.Length == 0 ? -1 : s.LastUse);
    }
}
