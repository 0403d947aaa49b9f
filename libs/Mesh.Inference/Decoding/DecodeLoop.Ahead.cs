using Mesh.Contracts.Steps;

namespace Mesh.Inference.Decoding;

// How reading ahead gives way. It begins only while no person has a session.
internal sealed partial class DecodeLoop
{
    /// <summary>The batch under way only reads ahead, and an abort would cost no more than that batch.</summary>
    private volatile bool _isBatchExpendable;

    private static bool IsPersons(CacheScope scope) => scope is { IsAhead: false, IsBackground: false };

    private bool IsWantedByPeople() => _sequences.IsAnyoneAtWork() || _waiting.Exists(static work => IsPersons(work.Request.Scope));

    private bool IsAbortable => !_context.Memory.IsRecurrent && Stage is null && _batch.Image is null;

    private bool IsExpendable() => IsAbortable && Ready.TrueForAll(static work => work.Request.Scope.IsAhead);

    /// <summary>For any thread, before the step is queued. Afterwards, the abort could hit the step's own batch.</summary>
    private void AbortReadingAhead(StepRequest step)
    {
        if (_isBatchExpendable && IsPersons(step.Scope))
            _abort.Raise();
    }

    /// <summary>
    /// A person's prompt ends all reading ahead, and a prompt that is read ahead ends its owner's earlier one.
    /// What they have read stays in their sequences, where the new prompt finds it.
    /// </summary>
    private void EndReadingAhead(StepRequest step)
    {
        if (step.Position > 0 || step.Scope.IsBackground || (step.Scope.IsAhead && _sequences.Look(step.Session) is not null))
            return;
        ulong? owner = step.Scope.IsAhead ? step.Scope.Owner : null;
        for (var i = _waiting.Count - 1; i >= 0; i--)
            if (_waiting[i] is { Request.Scope: { IsAhead: true } scope } work && (owner ?? scope.Owner) == scope.Owner)
            {
                _waiting.RemoveAt(i);
                work.Complete(StepStatus.Busy);
            }
        while (_sequences.FindAhead(owner) is { } sequence)
        {
            for (var i = _running.Count - 1; i >= 0; i--)
                if (_running[i].Sequence == sequence)
                    Finish(i, StepStatus.Busy, keep: true);
            _sequences.Release(sequence.Session);
        }
    }
}
