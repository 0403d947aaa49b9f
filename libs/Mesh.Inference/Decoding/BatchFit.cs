using System.Diagnostics;

namespace Mesh.Inference.Decoding;

/// <summary>
/// Gives a batch of several answers the size that <see cref="BatchSizes"/> chooses. To cut it, sessions take turns to sit out.
/// To fill it, free sequences get one token each, and are emptied again. A lone session's batch stays as it is, so its rounding does not
/// depend on timing. For the decode thread.
/// </summary>
internal sealed class BatchFit(DecodeContext context, SequenceTable sequences, BatchPlan plan) : IDisposable
{
    private readonly BatchSizes _sizes = new();
    private readonly List<Sequence> _fillers = [];
    private long _turns, _begun;

    /// <summary>Of the batch under way, with its fillers; 0: it stays as it is, and is not measured.</summary>
    private int _size;

    /// <summary>After <see cref="BatchPlan.Build"/>: chooses the size, and cuts the batch if that is smaller.</summary>
    /// <returns>The tokens of steps that it has now.</returns>
    public int Resize(List<StepWork> running)
    {
        var (batch, isPlain) = (plan.Batch, plan.Batch.Count == plan.Works);
        // For recurrent layers, llama.cpp splits a batch whose steps differ in length.
        var fits = plan.Works > 1 && batch.Count <= BatchSizes.MaxTokens && batch.Outputs == batch.Count
            && (isPlain || !context.Memory.IsRecurrent) && !context.HasFailed;
        _size = fits ? _sizes.Choose(batch.Count, Math.Min(sequences.Fillers(plan.Coming), context.BatchTokens - batch.Count), mayCut: isPlain) : 0;
        if (fits && _size < batch.Count)
            Cut(running);
        return batch.Count;
    }

    /// <summary>Right before the decode. Disposing the result empties the fillers' sequences again.</summary>
    public IDisposable Fill()
    {
        _fillers.Clear();
        while (plan.Batch.Count < _size)
        {
            _fillers.Add(sequences.TakeFiller(except: _fillers));
            plan.Batch.Add(token: 0, position: 0, _fillers[^1].Number, output: true);
        }
        _begun = Stopwatch.GetTimestamp();
        return this;
    }

    public void OnComputed()
    {
        if (_size > 0)
            _sizes.Learn(_size, Stopwatch.GetElapsedTime(_begun));
    }

    void IDisposable.Dispose()
    {
        // A failed context is made anew, and empty.
        foreach (var filler in _fillers)
            if (!context.HasFailed)
                context.Clear(filler.Id);
    }

    /// <summary>Those that have not sat out for longest go to the end, where the batch has no room for them.</summary>
    private void Cut(List<StepWork> running)
    {
        for (var left = plan.Batch.Count - _size; left > 0; left--)
        {
            StepWork? next = null;
            foreach (var work in running)
                if (work.BatchCount > 0 && (next is null || work.Sequence!.SatOut < next.Sequence!.SatOut))
                    next = work;
            next!.Sequence!.SatOut = ++_turns;
            running.Remove(next);
            running.Add(next);
        }
        plan.Build(running, _size);
        _size = plan.Batch.Outputs == _size ? _size : 0;
    }
}
