using Mesh.Pools.Memory;

namespace Mesh.Features.Status;

/// <summary>How full the mesh's models make a machine's memory.</summary>
public static class MapMemories
{
    public static (MapMemory? Main, MapMemory? Gpu) Of(MachineRow machine)
    {
        if (machine.Computer is not { } computer)
            return default;
        var (used, onGpus) = machine.State is "away" or "resting" ? default : UseOf(machine);
        var gpus = computer.Gpus.Where(gpu => !gpu.SharesMemory).Sum(gpu => gpu.TotalBytes);
        return gpus == 0 ? (new(used, computer.MemoryBytes), null) : (new(Math.Max(0, used - onGpus), computer.MemoryBytes), new(onGpus, gpus));
    }

    public static MapMemory? Sum(IEnumerable<MapMemory?> parts) => parts.OfType<MapMemory>().ToList() is { Count: > 0 } known
        ? new(known.Sum(part => part.UsedBytes), known.Sum(part => part.TotalBytes))
        : null;

    private static MemoryUse UseOf(MachineRow machine)
    {
        var whole = MemoryUse.Of(machine.Replicas.Select(replica => replica.Status)
            .Where(status => status is { Chain: null, Model: { IsOnServer: false, IsSplit: false } } && ExpertViews.IsLoaded(status)));
        var stages = machine.Stages.Select(part => part.Stage).Where(stage => stage.Device is not null).ToList();
        return new(whole.Bytes + stages.Sum(stage => stage.MemoryBytes), whole.GpuBytes + stages.Sum(stage => stage.GpuBytes ?? 0));
    }
}
