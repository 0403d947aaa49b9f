using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

// How steps enter and leave the loop.
internal sealed partial class DecodeLoop
{
    private void OnLeft(Sequence sequence)
    {
        _policy?.OnLeft(sequence);
        _plan.Share.OnLeft(sequence.Id);
    }

    private void Admit()
    {
        _hasHeldLine = false;
        DropCancelled(_waiting);
        DropCancelled(_running);
        for (var i = 0; i < _waiting.Count; i++)
            if (TryAdmit(_waiting[i]))
                _waiting.RemoveAt(i--);
        while (_inbox.TryTake(out var work))
        {
            if (work.Reading is { } reading)
                reading.Run(_context, _sequences);
            else if (work.Deletion is var (owner, done))
                Forget(owner, done);
            else if (work.Request is null)
                End(work.Released.Session, work.Released.Length);
            else
            {
                EndReadingAhead(work.Request);
                if (!TryAdmit(work))
                    _waiting.Add(work);
            }
        }
        _sequences.Loader?.Sweep(_waiting);
        _sequences.Saving?.Proceed();
        SetLinesAside();
    }

    private void Forget(ulong owner, TaskCompletionSource done)
    {
        try
        {
            _sequences.Forget(owner);
        }
        finally
        {
            done.SetResult();
        }
    }

    private void End(SessionId session, int length)
    {
        if (_sequences.Look(session) is { IsBusy: false } sequence)
        {
            _sequences.Rewinder.DropDrafts(sequence);
            _sequences.Rewinder.DropAhead(sequence, length);
        }
        _sequences.Release(session);
        // One of them may read ahead now.
        if (_waiting.Count > 0)
            Wake();
    }

    /// <summary>A step's session may have ended while it ran.</summary>
    private void Leave(Sequence sequence)
    {
        sequence.IsBusy = false;
        if (sequence.Session == default)
            _sequences.Rewinder.DropDrafts(sequence);
    }

    /// <summary>False when it must wait for an earlier step of the same session, for a new context, or for people.</summary>
    private bool TryAdmit(StepWork work)
    {
        if (_context.HasFailed || (work.Request.Scope.IsAhead && IsWantedByPeople()) || (IsLine(work) && MustWait(work.Request)))
            return false;
        StepStatus? admitted;
        try
        {
            if (work.Request is { Position: 0, Scope.IsSpare: false } prompt && _sequences.Look(prompt.Session) is null)
                while (_sequences.NewestSpare() is { } spare && !_sequences.TryReserveSpare(prompt))
                    Displace(spare);
            admitted = work.Request is { Position: 0, Scope.IsAhead: true } && !_sequences.HasRoomAhead(work.Request)
                ? StepStatus.Busy
                : _admission.Admit(work, acceptNewSessions: !_draining && !_stopping);
            if (admitted == StepStatus.Busy && IsPersons(work.Request.Scope) && TryDisplaceLine())
                return TryAdmit(work);
        }
        catch (Exception fault)
        {
            LogFault(_logger, fault);
            admitted = StepStatus.Failed;
        }
        switch (admitted)
        {
            case null:
                return false;
            case StepStatus.Ok:
                _running.Add(work);
                _answer.OnAdmitted(work);
                _policy?.OnAdmitted(work);
                _plan.Share.OnAdmitted(work.Sequence!.Id, work.Enqueued, work.End - work.Next);
                work.OnAdvanced();
                return true;
            case var refusal:
                work.Complete(refusal.Value);
                return true;
        }
    }

    /// <summary>Ends a session that may use only spare room, or a line of the Batch API.</summary>
    private void Displace(Sequence spare)
    {
        if (_running.FindIndex(work => work.Sequence == spare) is >= 0 and var index)
            Finish(index, StepStatus.Busy, keep: false);
        else
            _sequences.Rewinder.Clear(spare);
        _sequences.Release(spare.Session);
    }

    private void DropCancelled(List<StepWork> works)
    {
        for (var i = works.Count - 1; i >= 0; i--)
        {
            if (!works[i].IsCancelled)
                continue;
            var work = works[i];
            works.RemoveAt(i);
            if (work.Sequence is { } sequence)
            {
                Leave(sequence);
                OnLeft(sequence);
            }
            work.CompleteCancelled();
        }
    }

    private void FinishAll(StepStatus status)
    {
        while (_running.Count > 0)
            Finish(_running.Count - 1, status, keep: false);
    }

    private void Finish(int index, StepStatus status, bool keep)
    {
        var work = _running[index];
        _running.RemoveAt(index);
        var sequence = work.Sequence!;
        sequence.IsBusy = false;
        if (!keep)
        {
            _sequences.Rewinder.Clear(sequence);
            OnLeft(sequence);
        }
        else
        {
            _policy?.OnAnswered(sequence);
            _plan.Share.OnAnswered(sequence.Id);
            Leave(sequence);
        }
        // An abort inside an image loses the sequence. For the step that asked for the abort, that is no failure.
        if (status == StepStatus.Failed && work.IsCancelled)
            work.CompleteCancelled();
        else
            work.Complete(status);
    }
}
