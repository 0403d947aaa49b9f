using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Takes drafts back in a model with recurrent layers. It saves a sequence's state before a batch with drafts. A cut restores that
/// state and reads the accepted tokens again. All places are positions, as llama.cpp counts them. For one thread.
/// </summary>
/// <remarks>
/// llama.cpp's snapshots spare a short draft both the saving and the reading. But llama.cpp moves and shares a state without them, and
/// a cut then succeeds with a wrong state. So only a sequence that was alone in the last batch relies on them, and
/// <see cref="LeaveSnapshots"/> comes before anything else changes the context.
/// </remarks>
/// <param name="locate">A sequence's context, and its number there.</param>
/// <param name="decode">Computes a batch of one sequence.</param>
internal sealed class RecurrentRollback(
    int sequences, int batchTokens, Func<int, (ContextHandle Context, int Number)> locate, Func<BatchBuffer, int, DecodeResult> decode)
    : IDisposable
{
    /// <summary>In a stream some tokens are always unverified. The saved state follows when it is so far behind.</summary>
    private const int MaxLag = 32;

    private const int None = -1;

    private readonly DraftTail[] _tails = [.. Enumerable.Range(0, sequences).Select(_ => new DraftTail())];
    private readonly BatchBuffer _batch = new(batchTokens);

    /// <summary>The sequence that was alone in the last batch, and the one that relies on snapshots.</summary>
    private int _alone = None, _inSnapshots = None;

    /// <summary>States that have a buffer. May be read by any thread.</summary>
    public int Buffers => _tails.Count(tail => tail.State.IsAllocated);

    /// <summary>Tokens that were read a second time.</summary>
    public long RereadTokens { get; private set; }

    /// <summary>A sequence does not hold what its owner thinks. The context must be made anew.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>In the next batches, the sequence's tokens from this position on may be taken back.</summary>
    public void Expect(int sequence, int firstDraft) => _tails[sequence].FirstDraft = firstDraft;

    /// <summary>How many of its last tokens can be taken back. Taking all of them back needs no decode.</summary>
    public int Reach(int sequence) => sequence < _tails.Length ? _tails[sequence].Tokens.Count : 0;

    /// <summary>Before a decode.</summary>
    /// <param name="offset">A sequence minus its number in the batch.</param>
    public unsafe void Prepare(BatchBuffer batch, int offset)
    {
        var native = batch.Native;
        var alone = RunAt(native, 0) == batch.Count ? *native.Sequences[0] + offset : None;
        if (_inSnapshots != None && (alone != _inSnapshots || native.Positions[0] > _tails[alone].FirstDraft))
            LeaveSnapshots();
        for (int i = 0, count; i < batch.Count && !HasFailed; i += count)
        {
            (var sequence, var start, count) = (*native.Sequences[i] + offset, native.Positions[i], RunAt(native, i));
            var tail = _tails[sequence];
            if (native.Tokens is null || start + count <= tail.FirstDraft)
                tail.Close();
            // Sessions that take turns would have to leave their snapshots at every step.
            else if (sequence == alone && alone == _alone && start < tail.FirstDraft && count <= locate(sequence).Context.Snapshots + 1)
                UseSnapshots(sequence, start);
            else if (start <= tail.FirstDraft || !tail.IsSaved)
                Save(sequence, start);
            else if (tail.FirstDraft - tail.Start >= MaxLag)
                Advance(sequence);
        }
        _alone = alone;
    }

    /// <summary>After a decode that succeeded.</summary>
    /// <inheritdoc cref="Prepare"/>
    public unsafe void OnDecoded(BatchBuffer batch, int offset)
    {
        var native = batch.Native;
        for (var i = 0; i < batch.Count; i++)
            if (_tails[*native.Sequences[i] + offset] is var tail && native.Positions[i] >= tail.Start)
                tail.Tokens.Add(native.Tokens[i]);
        if (_inSnapshots != None && _tails[_inSnapshots] is { IsSaved: true } or { Tokens.Count: 0 })
            _inSnapshots = None;
    }

    /// <param name="count">From 1 to <see cref="Reach"/>.</param>
    /// <returns>False: the sequence must be cleared or restored.</returns>
    public bool TakeBack(int sequence, int count)
    {
        var tail = _tails[sequence];
        var kept = tail.Tokens.Count - count;
        if (tail.IsSaved)
        {
            LeaveSnapshots();
            tail.Tokens.RemoveRange(kept, count);
            if (Restore(sequence) && Read(sequence, kept))
                return true;
            tail.Close();
            return false;
        }
        // Snapshots allow one cut. The state then lies in one of them until the next decode.
        var isCut = Remove(sequence, tail.Start + kept);
        tail.Close();
        return isCut;
    }

    /// <summary>Afterwards nothing depends on snapshots. Every sequence holds the same tokens, and can go back as far as before.</summary>
    public void LeaveSnapshots()
    {
        if (_inSnapshots == None)
            return;
        (var sequence, _inSnapshots) = (_inSnapshots, None);
        var (tail, (context, number)) = (_tails[sequence], locate(sequence));
        if (tail is { IsSaved: false, Tokens.Count: > 0 })
            HasFailed |= !(Remove(sequence, tail.Start) && (tail.IsSaved = tail.State.Save(context, number))
                && Read(sequence, tail.Tokens.Count));
        // Restoring moves the state out of its snapshot. What the buffer held is this same state, or is not needed.
        else
            HasFailed |= !(tail.State.Save(context, number) && tail.State.Restore(context, number));
    }

    /// <summary>The sequence is emptied or replaced.</summary>
    public void Forget(int sequence)
    {
        if (sequence >= _tails.Length)
            return;
        _tails[sequence].Close();
        _tails[sequence].FirstDraft = int.MaxValue;
        if (sequence == _inSnapshots)
            _inSnapshots = None;
    }

    /// <summary>For a new, empty context.</summary>
    public void Reset()
    {
        for (var sequence = 0; sequence < _tails.Length; sequence++)
        {
            Forget(sequence);
            _tails[sequence].State.Dispose();
        }
        HasFailed = false;
    }

    public void Dispose()
    {
        Reset();
        _batch.Dispose();
    }

    /// <summary>How many entries from this one on are of one sequence.</summary>
    private static unsafe int RunAt(Batch batch, int first)
    {
        var end = first + 1;
        while (end < batch.TokenCount && *batch.Sequences[end] == *batch.Sequences[first])
            end++;
        return end - first;
    }

    /// <summary>The batch's first token always stays.</summary>
    private void UseSnapshots(int sequence, int position)
    {
        _inSnapshots = sequence;
        _tails[sequence].Open(position + 1, isSaved: false);
    }

    private void Save(int sequence, int position)
    {
        var (tail, (context, number)) = (_tails[sequence], locate(sequence));
        if (position == 0 || tail.State.Save(context, number))
            tail.Open(position, isSaved: true);
        else
            tail.Close();
    }

    /// <summary>Moves the saved state up to the first draft.</summary>
    private void Advance(int sequence)
    {
        var (tail, (context, number)) = (_tails[sequence], locate(sequence));
        var verified = tail.FirstDraft - tail.Start;
        var isSaved = Restore(sequence) && Read(sequence, verified) && tail.State.Save(context, number);
        tail.Skip(verified);
        HasFailed |= !(isSaved && Read(sequence, tail.Tokens.Count));
    }

    private bool Restore(int sequence)
    {
        var (tail, (context, number)) = (_tails[sequence], locate(sequence));
        return (tail.Start == 0 || tail.State.Restore(context, number)) && Remove(sequence, tail.Start);
    }

    private bool Remove(int sequence, int from) => locate(sequence) is var (context, number) && context.Remove(number, from);

    /// <summary>Decodes the first tokens of the tail.</summary>
    private bool Read(int sequence, int count)
    {
        var (tail, number) = (_tails[sequence], locate(sequence).Number);
        for (var next = 0; next < count;)
        {
            for (_batch.Clear(); next < count && _batch.Count < _batch.Capacity; next++)
                _batch.Add(tail.Tokens[next], tail.Start + next, number, output: false);
            if (decode(_batch, sequence) != DecodeResult.Ok)
                return false;
        }
        RereadTokens += count;
        return true;
    }
}
