using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Runner.Experts;
using Mesh.Splitting.StageHosting;
using Mesh.Splitting.Stages;

namespace Mesh.Joining.Replicas;

/// <summary>This machine as a host of stages: what it tells the gateways, and how long a stage stays.</summary>
public sealed class JoinedStages(StageRunner runner, MemoryBudget budget, IHardwareSource hardware, TimeProvider time)
{
    /// <summary>For the workers to hear that this machine leaves.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(2), PollInterval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _leaving = new();
    private Computer? _computer;

    public CancellationToken Leaving => _leaving.Token;

    public long HeldBytes => budget.StageBytes;

    /// <summary>The last entry in its list of experts. See <see cref="Tunnels.MachineTunnel.StageHost"/>.</summary>
    /// <param name="isAlone">No expert tells what computer this is.</param>
    public ExpertStatus Describe(bool isAlone)
    {
        var found = hardware.Found.IsCompletedSuccessfully ? hardware.Found.Result : null;
        return new()
        {
            Id = ExpertId.Parse(runner.Host),
            HostsOnlyStages = true,
            TakesTuning = true,
            State = Leaving.IsCancellationRequested ? ExpertState.Draining : ExpertState.Refused,
            Memory = found is null ? null : budget.With(found),
            Computer = found is not null && isAlone ? _computer ??= OwnComputer.With(found) : null,
            UsedBytes = budget.StageBytes + runner.KeptBytes,
        };
    }

    /// <summary>Loads a stage, and keeps it until its worker frees it or is gone, or another takes its place.</summary>
    public async Task HoldAsync(StageCall call, CancellationToken aborted)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(aborted, Leaving);
        RunningStage stage;
        try
        {
            stage = await runner.LoadAsync(await call.ReadAsync<StageOrder>(StageMessage.Begin, end.Token), end.Token);
        }
        catch (Exception fault) when (!aborted.IsCancellationRequested)
        {
            await call.FailAsync(fault.Message, aborted);
            return;
        }
        await using (stage)
        {
            await call.WriteJsonAsync(StageMessage.Done, new LoadAnswer(stage.Id, stage.Card), aborted);
            using var any = CancellationTokenSource.CreateLinkedTokenSource(end.Token, stage.Lost);
            Task freed = call.ReadAsync(aborted).AsTask();
            await freed.WaitAsync(any.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (freed.IsCompleted)
                await stage.DisposeAsync();
            await call.WriteAsync(Leaving.IsCancellationRequested ? StageMessage.Leaving : StageMessage.Free, aborted);
            await freed;
        }
    }

    /// <summary>Links break only after their workers have heard why.</summary>
    public async Task LeaveAsync()
    {
        await _leaving.CancelAsync();
        for (var started = time.GetTimestamp(); runner.All.Count > 0 && time.GetElapsedTime(started) < LeaveTimeout;)
            await Task.Delay(PollInterval, time, CancellationToken.None);
        await Task.WhenAll(runner.All.Select(stage => stage.DropAsync()));
    }

    /// <summary>Says when a halt stops the stages, and when it ends.</summary>
    public async Task TellHaltsAsync(IMeshNode node, Action<string> say, CancellationToken cancellationToken)
    {
        var isSaid = false;
        for (var revision = node.Revision; ; revision = await node.WaitForChangeAsync(revision, cancellationToken))
        {
            if (node.IsHalted == isSaid || (!isSaid && runner.All.Count == 0))
                continue;
            isSaid = !isSaid;
            say(isSaid ? "The mesh is halted. This machine's layers stay loaded, and compute again when it is resumed." : "The mesh is resumed.");
        }
    }
}
