using Mesh.Contracts.Experts;

namespace Mesh.Joining.Lending;

/// <summary>Whether this machine rests now. The <see cref="Lender"/> sets it, and all that works for the mesh follows it. Safe for concurrent use.</summary>
public sealed class MachineRest(string machine)
{
    private volatile Phase _now = new(null, false);

    /// <summary>A clause for people. Null: it lends.</summary>
    public string? Reason => _now.Reason;

    public bool IsResting => Reason is not null;

    public Task Changed => _now.Over.Task;

    /// <summary>A replica is draining while its answers move, and then refused. A router tells that from a fault by <see cref="ExpertStatus.Rest"/>.</summary>
    public ExpertStatus Mark(ExpertStatus status) => _now is not { Reason: { } reason } now || status is { State: ExpertState.Refused, IsHost: false }
        ? status
        : status with
        {
            State = status.HostsOnlyStages || (now.IsHandingOver && status.State == ExpertState.Ready) ? ExpertState.Draining : ExpertState.Refused,
            Rest = reason,
            Reason = ExpertStatus.RestOf(machine, reason),
            Server = status.Server is { } listing ? listing with { Fault = ExpertStatus.RestOf(machine, reason) } : null,
            Download = null,
        };

    public async Task WaitUntilAsync(bool isResting, CancellationToken cancellationToken)
    {
        while (_now is var now && now.Reason is not null != isResting)
            await now.Over.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Cancels the work when a rest begins, and starts it again afterwards. It is for downloads, which go on where they stopped.</summary>
    public async Task<T> OutsideAsync<T>(Func<CancellationToken, Task<T>> work, CancellationToken cancellationToken)
    {
        while (true)
        {
            await WaitUntilAsync(isResting: false, cancellationToken);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var working = work(stop.Token);
            var isOver = await Task.WhenAny(working, WaitUntilAsync(isResting: true, stop.Token)) == working;
            await stop.CancelAsync();
            await Task.WhenAny(working);
            if (isOver || working.IsCompletedSuccessfully)
                return await working;
        }
    }

    internal void Set(string? reason, bool isHandingOver)
    {
        if ((reason, isHandingOver) != (_now.Reason, _now.IsHandingOver))
            Interlocked.Exchange(ref _now, new(reason, isHandingOver)).Over.SetResult();
    }

    private sealed record Phase(string? Reason, bool IsHandingOver)
    {
        public TaskCompletionSource Over { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
