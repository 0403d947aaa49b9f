using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Every way back in a sequence. Afterwards the sequence holds what a fresh reading of its remaining tokens would give. Where the model cannot go back to a token,
/// it goes to the latest checkpoint before it, or to the start. It never stays inside an image. For the decode thread.
/// </summary>
/// <param name="places">Null: it keeps no checkpoints.</param>
/// <param name="mayWait">Whether the thread may wait for the disk now.</param>
internal sealed class Rewinder(DecodeContext context, CheckpointPlaces? places, BlockStore? store, Func<bool> mayWait)
{
    /// <summary>The most that a step takes back: the last step's drafts, and the guesses behind them.</summary>
    private const int DraftReach = StepLimits.SlidingCredit + 2;

    /// <summary>Its cells end at this length. Until it is resumed it lists more tokens, so that its step can use their scores.</summary>
    private (Sequence? Sequence, int Length) _restored;

    /// <summary>The tokens that a cut to <paramref name="length"/> would leave to a session of this scope.</summary>
    public int Reach(Sequence sequence, int length, CacheScope scope) =>
        ImageCells.WholeLength(sequence.Tokens[..length]) is var whole && context.CanCut(sequence.Id, sequence.Length, whole) ? whole
        : LatestIn(sequence.Tokens[..length], scope).Length;

    /// <summary>The same for a text that was saved whole and would be restored.</summary>
    public int Reach(ReadOnlySpan<int> saved, int length, CacheScope scope) =>
        ImageCells.WholeLength(saved[..length]) is var whole && context.Memory.CanCut(context.Memory.FirstSaved(saved.Length), saved.Length, whole) ? whole
        : LatestIn(saved[..length], scope).Length;

    /// <summary>Makes an empty sequence a copy of another. <see cref="Resume"/> must follow before a decode.</summary>
    public void Copy(Sequence source, Sequence target)
    {
        context.Share(source.Id, target.Id);
        target.Fill(source.Tokens, source.Scores);
        (target.IsCopy, target.Scope) = (true, source.Scope);
    }

    /// <summary>Puts the start of a prompt into an empty sequence. <see cref="Resume"/> must follow at once.</summary>
    /// <returns>False: there is no room, or llama.cpp refuses the state. The sequence is still empty.</returns>
    public bool TryRestore(Sequence sequence, StepRequest prompt, StoredText text, NativeBlock state)
    {
        if (!context.Restore(sequence.Id, state))
            return false;
        sequence.Fill(text.Whole is { } whole ? whole.Tokens : prompt.Tokens[..text.Scores.Length], text.Scores);
        sequence.Scope = text.Whole?.Scope ?? prompt.Scope;
        if (!context.TryCut(sequence, text.Blocks[^1].End, text.Length))
        {
            Clear(sequence);
            return false;
        }
        _restored = (sequence, text.Length);
        return true;
    }

    /// <summary>Drops all from <paramref name="length"/> on. The sequence may be left shorter than that.</summary>
    public void Resume(Sequence sequence, int length)
    {
        if (_restored.Sequence == sequence)
            sequence.Rewind(_restored.Length);
        _restored = default;
        length = ImageCells.WholeLength(sequence.Tokens[..Math.Min(length, sequence.Length)]);
        if (length < sequence.Length && !context.TryCut(sequence, sequence.Length, length))
        {
            Restore(sequence, length);
        }
        else if (length < sequence.Length || sequence.IsCopy)
        {
            sequence.Truncate(length);
            if (sequence.IsCopy && length > 0 && context.Memory.Window > 0)
                Unshare(sequence);
        }
        sequence.IsCopy = false;
    }

    /// <summary>For a sequence that ends or leaves the cells: drops what may be wrong drafts, while it still can, and all of a deleted text.</summary>
    public void DropDrafts(Sequence sequence)
    {
        if (!context.HasFailed && sequence is { IsDeleted: true, Length: > 0 })
            Clear(sequence);
        else if (!context.HasFailed && context.Unverified(sequence.Id) is > 0 and var tokens)
            Resume(sequence, sequence.Length - tokens);
    }

    /// <summary>For a session that ends: drops what it computed beyond its router's text, unless that would cost more than those tokens.</summary>
    public void DropAhead(Sequence sequence, int length)
    {
        if (!context.HasFailed && length < sequence.Length && context.CanCut(sequence.Id, sequence.Length, length))
            Resume(sequence, length);
    }

    public void Clear(Sequence sequence)
    {
        context.Clear(sequence.Id);
        sequence.Truncate(0);
    }

    /// <summary>After an aborted or failed decode: drops what it has left of its batch.</summary>
    public void Resync(Sequence sequence)
    {
        var length = ImageCells.WholeLength(sequence.Tokens);
        if (context.Memory.IsRecurrent || !context.TryCut(sequence, sequence.Length, length))
            Clear(sequence);
        else if (length < sequence.Length)
            sequence.Truncate(length);
    }

    /// <summary>Chooses the checkpoints of a prompt, of which the sequence holds the start. Those that exist count as used.</summary>
    /// <param name="lengths">Gets those to come, the next one last.</param>
    public void PlanCheckpoints(Sequence sequence, ReadOnlySpan<int> prompt, List<int> lengths)
    {
        if (places is null)
            return;
        places.Find(prompt, sequence.Length, sequence.Common, lengths, sequence.Scope.IsAhead);
        for (var i = 0; i < lengths.Count; i++)
            if (store!.TryUse(CheckpointOf(prompt[..lengths[i]], sequence.Scope), store.NewUse(sequence.Scope)) || lengths[i] < sequence.Length)
                lengths.RemoveAt(i--);
        lengths.Reverse();
        TakeCheckpoint(sequence, lengths);
    }

    /// <summary>Saves the sequence's state if it has come to the last of <paramref name="lengths"/>, and removes that.</summary>
    public void TakeCheckpoint(Sequence sequence, List<int> lengths)
    {
        if (lengths.Count == 0 || lengths[^1] != sequence.Length)
            return;
        lengths.RemoveAt(lengths.Count - 1);
        AddCheckpoint(sequence);
    }

    public void AddCheckpoint(Sequence sequence)
    {
        if (places is null || sequence.IsDeleted)
            return;
        var (block, bytes) = (CheckpointOf(sequence.Tokens, sequence.Scope), context.SavedBytes(sequence.Id, StatePart.Checkpoint));
        if (store!.TryUse(block, store.NewUse(sequence.Scope)) || block.RamBytes + bytes > store.Room.Checkpoints)
            return;
        if (sequence.Scope.IsBackground && !store.HasSpareRoom(block.RamBytes + bytes))
            return;
        store.Trim(mayWait(), coming: block.RamBytes + bytes);
        try
        {
            store.Add(block, context.Save(sequence.Id, StatePart.Checkpoint), store.NewUse(sequence.Scope));
        }
        catch (Exception fault) when (fault is InvalidOperationException or OutOfMemoryException)
        {
            // The text is read again when it is wanted.
        }
    }

    /// <summary>
    /// Keeps the next decode from overwriting what has only left a window because of drafts. Else a rejected draft could cost the whole answer, which has no checkpoint.
    /// </summary>
    /// <remarks>
    /// Pins take only the cells that the batch leaves. llama.cpp splits a batch that has no room, and its trial of the later parts
    /// drops cells that the first part needs.
    /// </remarks>
    /// <param name="batchTokens">The tokens of that decode.</param>
    /// <returns>True: <see cref="DecodeContext.Unpin"/> must follow the decode.</returns>
    public bool PinDraftWindows(ReadOnlySpan<Sequence> sequences, int batchTokens)
    {
        if (places is null || context.Memory.IsRecurrent)
            return false;
        var (isPinned, spare) = (false, context.Memory.SlidingCells(context.Sequences, context.BatchTokens) - batchTokens);
        foreach (var sequence in sequences)
            spare -= sequence.Length - context.Memory.FirstSeenBy(sequence.Length);
        foreach (var sequence in sequences)
        {
            var (from, to) = (context.Memory.FirstSeenBy(Math.Max(0, sequence.Length - DraftReach)), context.Memory.FirstSeenBy(sequence.Length));
            if (!sequence.HasDrafts || from == to || to - from > spare)
                continue;
            context.PinCells(sequence.Id, from, to);
            (isPinned, spare) = (true, spare - (to - from));
        }
        return isPinned;
    }

    private Block CheckpointOf(ReadOnlySpan<int> text, CacheScope scope)
    {
        var block = store!.CheckpointOf(text, scope);
        block.IsOfPrompt = true;
        return block;
    }

    /// <summary>Among the checkpoints that llama.cpp takes as they are. <see cref="StateLoader"/> brings the others.</summary>
    private (Block? Block, int Length) LatestIn(ReadOnlySpan<int> text, CacheScope scope) => places is null ? default : store!.LatestIn(
        store.Follow(text, scope, block => block.State is not null && block.HasRotations == LlamaLibrary.Layout.StateHasRotations), text);

    private void Restore(Sequence sequence, int length)
    {
        var (checkpoint, found) = LatestIn(sequence.Tokens[..length], sequence.Scope);
        using var state = checkpoint is null ? null : store!.Share(checkpoint);
        if (state is not null && context.Restore(sequence.Id, state.Bytes, StatePart.Checkpoint)
            && context.TryCut(sequence, checkpoint!.End, found))
        {
            store!.Use(checkpoint, store.NewUse());
            sequence.Rewind(found);
            return;
        }
        context.Clear(sequence.Id);
        // Where sessions share nothing, none gets the scores of another.
        if (places is null)
            sequence.Truncate(0);
        else
            sequence.Rewind(0);
    }

    /// <summary>Gives a copy a window of its own. Sliding layers have room for one window a sequence, and never reuse a cell that two sequences have.</summary>
    private void Unshare(Sequence sequence)
    {
        try
        {
            using var window = context.Save(sequence.Id, StatePart.Checkpoint);
            if (context.Restore(sequence.Id, window, StatePart.Checkpoint))
                return;
        }
        catch (Exception fault) when (fault is InvalidOperationException or OutOfMemoryException)
        {
            // It is read again.
        }
        Clear(sequence);
    }
}
