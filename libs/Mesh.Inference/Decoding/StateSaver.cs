using Mesh.Contracts.Images;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;

namespace Mesh.Inference.Decoding;

/// <summary>Copies to the store what it lacks of a sequence. For the decode thread, between two batches.</summary>
/// <param name="mayWait">Whether the thread may wait for the disk now.</param>
internal sealed class StateSaver(DecodeContext context, BlockStore store, Sequence[] sequences, Func<bool> mayWait, TimeProvider time)
{
    /// <summary>The disk gets a conversation's first checkpoints, for its system prompt, and its last ones, for the next turn or an edit.</summary>
    private const int FirstCheckpoints = 2, LastCheckpoints = 3;

    /// <summary>A checkpoint that saves fewer tokens is not worth its megabytes on disk.</summary>
    private const int MinGap = 32;

    /// <summary>RAM may be over its limit by so much while a sequence is saved.</summary>
    private const long Slack = 64 << 20;

    /// <summary>Saves what the disk may get of a sequence that stays in the cells.</summary>
    public void SaveForDisk(Sequence sequence) => Save(sequence, Math.Min(sequence.Length, sequence.Scope.SavedLength), maySpoil: false);

    /// <param name="maySpoil">The caller clears the sequence next.</param>
    public void Save(Sequence sequence, bool maySpoil) => Save(sequence, sequence.Length, maySpoil);

    private void Save(Sequence sequence, int length, bool maySpoil)
    {
        if (sequence.Scope.IsBackground || sequence.IsDeleted)
            return;
        var text = sequence.Tokens[..ImageCells.WholeLength(sequence.Tokens[..length])];
        var savedLength = ImageCells.WholeLength(text[..Math.Min(text.Length, sequence.Scope.SavedLength)]);
        var use = store.NewUse(sequence.Scope, savedLength >= BlockStore.MinTokens, time.GetElapsedTime(sequence.LastUseTime));
        if (text.IsEmpty || context.HasFailed || (store.Room.Total <= 0 && !(use.IsForDisk && store.HasDisk)))
            return;
        try
        {
            var inRam = use with { IsForDisk = false };
            if (context.Memory.HasState && text.Length == sequence.Length && store.CheckpointOf(text, sequence.Scope) is var end
                && !store.TryUse(end, inRam))
                store.Add(end, context.Save(sequence.Id, StatePart.Checkpoint), inRam);
            if (context.Memory.HasState && use.IsForDisk)
                ChooseCheckpoints(sequence, text[..savedLength], use);
            if (Missing(sequence, text, savedLength, use) is [_, ..] missing)
                SaveRows(sequence, missing, use, maySpoil);
        }
        catch (Exception fault) when (fault is InvalidOperationException || BlockFile.IsFault(fault))
        {
            // The text is read again when it is wanted.
        }
        store.Trim(mayWait());
    }

    /// <summary>A block in which the part for RAM begins is saved twice, so that all before that part can go to the disk.</summary>
    private List<Block> Missing(Sequence sequence, ReadOnlySpan<int> text, int savedLength, BlockUse use)
    {
        var missing = new List<Block>();
        foreach (var (parent, start, last) in BlockIndex.PlacesOf(store.Model, text))
            foreach (var end in start < savedLength && savedLength < last ? [savedLength, last] : new[] { last })
            {
                var block = new Block(BlockKind.Rows, parent, start, [.. text[start..end]], sequence.Scope)
                {
                    Scores = [.. sequence.Scores[start..end]],
                };
                if (!store.TryUse(block, use))
                    missing.Add(block);
            }
        return missing;
    }

    private void SaveRows(Sequence sequence, List<Block> missing, BlockUse use, bool maySpoil)
    {
        var holder = missing[0].Start == 0 ? null
            : maySpoil ? sequence.Id
            : !context.Memory.IsRecurrent ? DecodeContext.Pin
            : Array.Find(sequences, other => other is { Length: 0, IsBusy: false } && other.Id < context.Sequences)?.Id;
        var from = holder is null ? 0 : missing[0].Start;
        var (saved, rowsEnd) = context.SaveFrom(sequence.Id, sequence.PositionOf(from), holder ?? sequence.Id, store.Bytes);
        var slicer = StateSlicer.Open(saved, rowsEnd, sequence.Length - from);
        if (slicer is null && from == 0 && ImageCells.WholeLength(sequence.Tokens) == sequence.Length)
        {
            store.Add(new(BlockKind.Whole, store.Model, 0, [.. sequence.Tokens], sequence.Scope) { Scores = [.. sequence.Scores] }, saved, use);
            return;
        }
        using (saved)
            for (var (i, added) = (0, 0L); i < missing.Count && slicer is not null; i++)
            {
                store.Add(missing[i], slicer.Slice(missing[i].Start - from, missing[i].Tokens.Length), use);
                if ((added += missing[i].Bytes) < Slack)
                    continue;
                store.Trim(mayWait());
                added = 0;
            }
    }

    private void ChooseCheckpoints(Sequence sequence, ReadOnlySpan<int> text, BlockUse use)
    {
        var all = (store.Follow(text, sequence.Scope) with { Covered = text.Length }).CheckpointsToSave();
        var (ofPrompt, previous) = (all.FindLast(block => block.End < sequence.PromptLength), 0);
        foreach (var (i, block) in all.Index())
            if (block == ofPrompt || ((i < FirstCheckpoints || i >= all.Count - LastCheckpoints) && block.End - previous >= MinGap))
                previous = store.Use(block, use) ? block.End : previous;
            else
                store.Demote(block);
    }
}
