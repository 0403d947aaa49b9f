using Mesh.Contracts.Experts;
using Mesh.Inference;
using Mesh.Runner.Experts;

namespace Mesh.Runner;

/// <summary>What happens to an expert that is split, or waits for the machines to be.</summary>
public sealed partial class ModelRunner
{
    private static bool IsTooLarge(Exception fault) => fault is ExpertRefusedException { IsTooLarge: true } or ModelLoadException { NeededBytes: > 0 };

    /// <summary>Only a worker splits. A joined machine reaches no other machine.</summary>
    private bool MaySplit(ExpertSpec spec) => splitter is not null && !options.Value.OnlyFleets && loader.Options is not null && spec.Stages != 1;

    /// <returns>Null: it is to be split.</returns>
    private async Task<ModelCard?> InspectWholeAsync(HostedExpert expert, ExpertSpec spec, long most)
    {
        try
        {
            var card = await InTurnAsync(_inspections, () => Task.FromResult(loader.Inspect(spec, most)), expert.Stopping);
            return card.MemoryBytes > most ? throw MemoryBudget.Exceeded(card.MemoryBytes, most) : spec.Stages > 1 && MaySplit(spec) ? null : card;
        }
        catch (Exception fault) when (IsTooLarge(fault) && MaySplit(spec))
        {
            expert.Excess = fault.Message;
            return null;
        }
    }

    private async Task SplitAsync(HostedExpert expert, ExpertSpec spec)
    {
        expert.RoomChanged = splitter!.WaitForRoomAsync(expert.Stopping);
        var card = await splitter.InspectAsync(spec, expert.Stopping);
        WarnOfProjector(expert, card);
        lock (_gate)
        {
            expert.Inspected(card);
            if (!expert.IsWanted)
                return;
        }
        var started = time.GetTimestamp();
        if (await LoadSplitAsync(expert, spec) is not { } backend)
            return;
        expert.Loaded(backend);
        LogLoaded(spec.Id, backend.Chain.Stages.Sum(stage => stage.MemoryBytes) >> 20, time.GetElapsedTime(started).TotalMilliseconds);
        _ = InspectAfterAsync(expert, FailAsync(expert, backend));
    }

    /// <summary>A router counts only the worker's own stage, so it is here that one split model makes room for another.</summary>
    /// <returns>Null: it stays unloaded.</returns>
    private async Task<ISplitBackend?> LoadSplitAsync(HostedExpert expert, ExpertSpec spec)
    {
        while (true)
        {
            try
            {
                return await splitter!.LoadAsync(expert, spec);
            }
            catch (SplitRefusedException fault) when (fault.IsShortage)
            {
                HostedExpert evicted;
                lock (_gate)
                {
                    if (_experts.Values.FirstOrDefault(other => other is { State: ExpertState.Ready, Card.IsSplit: true, IsInUse: false }) is not { } idle)
                    {
                        expert.StayUnloaded(fault.Message);
                        return null;
                    }
                    (evicted = Replace(idle, idle.Spec, isWanted: false)).WasEvicted = true;
                }
                await evicted.Loading.WaitAsync(expert.Stopping);
            }
        }
    }

    private void RefuseSplit(HostedExpert expert, SplitRefusedException fault)
    {
        var reason = $"{expert.Excess} {fault.Message}".TrimStart();
        expert.Refuse(reason, isTooLarge: expert.Excess is not null, fault.MissingBytes);
        if (reason != expert.EarlierRefusal)
            LogRefused(expert.Spec.Id, reason, null);
        if (fault.MissingBytes > 0)
            _ = InspectAfterAsync(expert, expert.RoomChanged);
    }

    /// <summary>Ends when the chain has failed, and its routers have been told why.</summary>
    private static async Task FailAsync(HostedExpert expert, ISplitBackend backend)
    {
        var fault = await backend.Failed.WaitAsync(expert.Stopping);
        expert.Refuse(fault.Message, isTooLarge: expert.Excess is not null, fault.MissingBytes);
        await expert.CloseStreamsAsync(fault.Message, expert.Stopping);
    }

    private async Task InspectAfterAsync(HostedExpert expert, Task change)
    {
        await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
            if (Find(expert.Spec.Id) == expert && !_draining)
                Replace(expert, expert.Spec, isWanted: false).InheritExpiry(expert);
    }
}
