using Mesh.Contracts.Steps;
using Mesh.Inference.Images;
using Mesh.Inference.Native;

namespace Mesh.Inference.Decoding;

// How one batch is computed.
internal sealed partial class DecodeLoop
{
    /// <summary>A step that has come to a missing image ends there. Its sequence keeps what it has read, for when the step is sent again.</summary>
    /// <returns>Whether any step has ended.</returns>
    private bool AskForImages(ImageCache images)
    {
        var before = _running.Count;
        for (var i = before - 1; i >= 0; i--)
            if (!_running[i].FindChunk(images))
            {
                _running[i].Reply.NeedFrom = _running[i].Next;
                Finish(i, StepStatus.NeedImage, keep: true);
            }
        return _running.Count < before;
    }

    private void Decode()
    {
        if (Images is not null && AskForImages(Images))
            return;
        _plan.Build(Ready, _context.BatchTokens);
        if (_sequences.NewestSpare() is { } spare && !_sequences.TryReserveSpare(_plan.Coming))
        {
            Displace(spare);
            return;
        }
        Stage?.Feed();
        _sequences.Reserve(_plan.Coming);
        // A larger cache may have left room only for smaller batches.
        if (!_context.HasFailed && _batch.Count > _context.BatchTokens)
            return;
        foreach (var work in _running)
            work.InBatch = work.BatchCount > 0;
        // Before the count: a cancellation that comes between is handled after this batch, a spurious abort only repeats it.
        _abort.Lower(unless: _stopping);
        Volatile.Write(ref _liveInBatch, _plan.Works);
        _policy?.OnBegun(_plan.Works);
        var begun = DecodeMetrics.Begin();
        _plan.Share.OnBegun();
        _isBatchExpendable = IsExpendable();
        _abort.YieldTo(IsAbortable && Ready.TrueForAll(IsLine) ? Options.Precedence : null);
        var result = Compute();
        _abort.YieldTo(null);
        _isBatchExpendable = false;
        Stage?.OnComputed();
        foreach (var work in _running)
            work.InBatch = false;
        switch (result)
        {
            case DecodeResult.Ok:
                _metrics.End(begun, _batch.Count);
                _decodedTokens += _batch.Count;
                Collect();
                _plan.OnComputed();
                Volatile.Write(ref _allocatedBytes, GC.GetAllocatedBytesForCurrentThread());
                break;
            case DecodeResult.Aborted:
                AfterAbort();
                break;
            case DecodeResult.NoRoom when _sequences.NewestSpare() is { } newest:
                Displace(newest);
                break;
            case DecodeResult.NoRoom when TryDisplaceLine():
                break;
            case DecodeResult.NoRoom:
                LogNoRoom(_logger, _batch.Count);
                Finish(_running.FindLastIndex(w => w.BatchCount > 0), StepStatus.Busy, keep: false);
                break;
            case DecodeResult.InvalidBatch:
                LogDecodeFailed(_logger, result);
                FinishAll(StepStatus.Failed);
                break;
        }
    }

    private DecodeResult Compute()
    {
        foreach (var work in _running)
            _context.ExpectDrafts(work);
        var (sequence, isPinned) = (_running.Find(static work => work.InBatch)!.Sequence!.Id, _sequences.PinDraftWindows(_batch.Count));
        var result = _context.Decode(_batch, _plan.Works, sequence);
        if (isPinned)
            _context.Unpin();
        while (result == DecodeResult.NoRoom && _sequences.NewestSpare() is null && _sequences.Evict())
            result = _context.Decode(_batch, _plan.Works, sequence);
        return result;
    }

    /// <summary>The same steps are tried again, unless a sequence has lost tokens that its step does not bring.</summary>
    private void AfterAbort()
    {
        for (var i = _running.Count - 1; i >= 0; i--)
        {
            // It took no part, and would lose the start of its image.
            if (_running[i] is { BatchCount: 0, Chunk: not null })
                continue;
            _sequences.Rewinder.Resync(_running[i].Sequence!);
            if (_running[i].Sequence!.Length < _running[i].Next)
                Finish(i, _stopping ? StepStatus.Refused : StepStatus.Failed, keep: false);
        }
    }

    private void Collect()
    {
        _policy?.OnComputed(_plan.Works);
        for (var i = _running.Count - 1; i >= 0; i--)
        {
            var work = _running[i];
            if (work.BatchCount == 0)
                continue;
            var progress = _answer.Collect(work, _batch);
            work.OnAdvanced();
            switch (progress)
            {
                case StepProgress.Done:
                    Finish(i, StepStatus.Ok, keep: true);
                    break;
                case StepProgress.BadRow:
                    LogBadRow(_logger, work.Request.Session);
                    Finish(i, StepStatus.Failed, keep: false);
                    break;
            }
        }
        foreach (var work in _running)
            _sequences.Rewinder.TakeCheckpoint(work.Sequence!, work.Checkpoints);
    }
}
