using Mesh.Contracts.Images;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

// Going back in a sequence without a checkpoint.
internal sealed partial class DecodeContext
{
    /// <summary>Null where the model needs none, or takes no drafts.</summary>
    private readonly RecurrentRollback? _rollback;

    /// <summary>What its cache has grown by, and the states that were saved before drafts. May be read by any thread.</summary>
    public long GrownBytes => Growth.GrownBytes + (_rollback?.Buffers ?? 0) * _plan.StateBytes;

    /// <inheritdoc cref="RecurrentRollback.RereadTokens"/>
    public long RereadTokens => _rollback?.RereadTokens ?? 0;

    public void Clear(int sequence)
    {
        _rollback?.Forget(sequence);
        ContextOf(sequence).Remove(NumberOf(sequence), 0);
    }

    /// <inheritdoc cref="RecurrentRollback.Expect"/>
    public void ExpectDrafts(int sequence, int firstDraft) => _rollback?.Expect(sequence, firstDraft);

    /// <summary>The same for a step that may be in the next batch.</summary>
    public void ExpectDrafts(StepWork work)
    {
        var (request, sequence) = (work.Request, work.Sequence!);
        var hasDrafts = request.Drafts + request.Continuation > 0;
        ExpectDrafts(sequence.Id, hasDrafts ? sequence.NextPosition + request.FirstUnverified - sequence.Length : int.MaxValue);
    }

    /// <summary>
    /// How many of a recurrent sequence's last tokens may be drafts. A cut of just these needs no decode.
    /// A state that is saved with a wrong draft in it is of no use to the next turn.
    /// </summary>
    public int Unverified(int sequence) => _rollback?.Reach(sequence) ?? 0;

    /// <summary>Whether a sequence of <paramref name="held"/> tokens can go back to <paramref name="length"/> without a checkpoint.</summary>
    public bool CanCut(int sequence, int held, int length) =>
        TakesBack(sequence, held - length) || Memory.CanCut(ContextOf(sequence).FirstPosition(NumberOf(sequence)), held, length);

    /// <summary>Drops all from <paramref name="length"/> on, and what an aborted batch has left behind the <paramref name="held"/> tokens.</summary>
    /// <remarks>With recurrent layers this may decode, as may sharing, restoring and growing. The last logits are gone then.</remarks>
    /// <returns>False: what would remain is not what a fresh reading gives. Clear the sequence, or restore a checkpoint.</returns>
    public bool TryCut(int sequence, int held, int length) => Cut(sequence, held, length, position: length) == length - 1;

    /// <summary>The same for a sequence that may hold images. <paramref name="length"/> lies inside no chunk.</summary>
    public bool TryCut(Sequence sequence, int held, int length)
    {
        var next = sequence.PositionOf(length);
        // With M-RoPE, all cells of a chunk have the position of its first.
        var last = length > 0 && ImageCells.IsCell(sequence.Tokens[length - 1]) && _model.HasGridPositions
            ? sequence.PositionOf(ImageCells.WholeLength(sequence.Tokens[..(length - 1)]))
            : next - 1;
        return Cut(sequence.Id, held, length, next) == last;
    }

    private bool TakesBack(int sequence, int tokens) => tokens > 0 && tokens <= Unverified(sequence);

    /// <returns>The last position that remains; null: it cannot be done.</returns>
    private int? Cut(int sequence, int held, int length, int position)
    {
        if (!CanCut(sequence, held, length))
            return null;
        if (length == 0)
            Clear(sequence);
        else if (TakesBack(sequence, held - length) && !_rollback!.TakeBack(sequence, held - length))
            return null;
        // llama.cpp would go back through snapshots that may be stale.
        if (Memory.IsRecurrent && LastPosition(sequence) >= position)
            return null;
        return ContextOf(sequence).Remove(NumberOf(sequence), position) ? LastPosition(sequence) : null;
    }

    private void BeforeReplacing(int sequence)
    {
        _rollback?.Forget(sequence);
        _rollback?.LeaveSnapshots();
    }

    /// <summary>It is short, and half of it would leave a wrong state. Without logits, it says nothing of the model's speed.</summary>
    private DecodeResult ReadAgain(BatchBuffer batch, int sequence)
    {
        _abort.Shield(true);
        var result = Compute(batch, works: 0, sequence);
        _abort.Shield(false);
        return result;
    }
}
