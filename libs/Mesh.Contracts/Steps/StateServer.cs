namespace Mesh.Contracts.Steps;

/// <summary>Answers the <see cref="StateStep"/>s of one replica. Safe for concurrent use.</summary>
public sealed class StateServer(ISavedStates states, TimeProvider time)
{
    private const int MaxSteps = 256, MaxTurns = 1024;

    /// <summary>Nobody releases these steps, so each wait ends by itself.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <summary>For a part: whether the one before it was written. The first of the two makes the entry.</summary>
    private readonly Dictionary<(ulong Transfer, int Part), TaskCompletionSource<bool>> _turns = [];
    private int _steps;

    /// <param name="request">Has a <see cref="StepRequest.State"/>.</param>
    /// <exception cref="OperationCanceledException">A list was given up, or took over a minute.</exception>
    public async ValueTask StepAsync(StepRequest request, StepReply reply, CancellationToken cancellationToken)
    {
        try
        {
            var answer = Interlocked.Increment(ref _steps) > MaxSteps ? null : await AnswerAsync(request.State!, cancellationToken);
            reply.Reset(request.Session, request.Turn, answer is null ? StepStatus.Refused : StepStatus.StateDone);
            reply.State = answer;
        }
        finally
        {
            Interlocked.Decrement(ref _steps);
        }
    }

    private async Task<byte[]?> AnswerAsync(StateStep step, CancellationToken cancellationToken)
    {
        // The caller reads the steps of running answers, so it must not wait for the disk.
        await Task.Yield();
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        return step.Action switch
        {
            StateAction.List => StateStep.Encode(await states.ListAsync(step.Text, step.Scope, end.Token)),
            StateAction.Has => states.Has(step.Block.Name) ? [] : null,
            StateAction.Read => new byte[step.Length] is var part && states.TryRead(step.Block.Name, step.Offset, part) ? part : null,
            _ => await WriteAsync(step, end.Token) ? [] : null,
        };
    }

    private async Task<bool> WriteAsync(StateStep step, CancellationToken cancellationToken)
    {
        var isWritten = false;
        try
        {
            var turn = TurnOf(step.Transfer, step.Part);
            using var giveUp = cancellationToken.Register(() => turn.TrySetResult(false));
            return isWritten = (step.Part == 0 || await turn.Task)
                && states.TryWrite(step.Block.Name, step.Block.Bytes, step.Offset, step.Bytes.Span);
        }
        finally
        {
            lock (_turns)
                _turns.Remove((step.Transfer, step.Part));
            if (step.Offset + step.Length < step.Block.Bytes)
                TurnOf(step.Transfer, step.Part + 1).TrySetResult(isWritten);
        }
    }

    private TaskCompletionSource<bool> TurnOf(ulong transfer, int part)
    {
        lock (_turns)
        {
            // Each transfer that was given up leaves an entry.
            if (_turns.Count >= MaxTurns)
                _turns.Clear();
            return _turns.GetValueOrDefault((transfer, part))
                ?? (_turns[(transfer, part)] = new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }
}
