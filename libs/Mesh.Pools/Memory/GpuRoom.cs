namespace Mesh.Pools.Memory;

/// <summary>
/// Makes room on a machine's GPUs for the experts of a request. Only idle experts go, and nobody waits for a busy one: where the room is not enough, the worker
/// leaves some layers to the CPU.
/// </summary>
/// <param name="machine">All experts of the machine.</param>
internal sealed class GpuRoom(IEnumerable<Resident> machine, Resident[] wanted)
{
    /// <summary>A model in use does not go for one that is so many times smaller. Otherwise a chat model and an embedding model would push each other out.</summary>
    private const int MuchLarger = 4;

    private static readonly TimeSpan InUse = TimeSpan.FromMinutes(5);

    private readonly Resident[] _others = [.. machine.Where(r => r.TakesMemory && r.OnGpu.Bytes > 0).Except(wanted)];

    /// <summary>Whether all layers of the wanted experts fit beside what is there now.</summary>
    public bool FitsWhole => FitsWithout([]);

    /// <summary>What is there now, and all layers of the wanted experts.</summary>
    public long Bytes => BytesWithout([]);

    public static bool IsNeeded(Resident[] wanted) => Array.Exists(wanted, r => r.IsIn ? r is { WasCrowded: true, IsReady: true, IsHeld: false } : r.WholeOnGpu.Bytes > 0);

    /// <returns>Whether GPU memory is being freed that the request should wait for.</returns>
    public bool Make(Func<Resident, bool> isIdle, Func<Resident, TimeSpan> idleFor)
    {
        if (Array.TrueForAll(wanted, r => r.IsIn))
            return FitsWithout([.. _others.Where(r => r.IsIn && isIdle(r) && idleFor(r) > InUse)]) && LoadAgain();
        var coming = Footprint.Sum(wanted.Where(r => !r.IsIn).Select(r => r.WholeOnGpu));
        var victims = new List<Resident>();
        foreach (var next in _others.Where(r => r.IsIn && isIdle(r)).OrderBy(r => (!r.IsSpare, !r.IsFurther))
            .ThenBy(r => r.IdleSince).ThenBy(r => r.LastTicket))
            if (!FitsOnceFree(victims) && (next.IsSpare || next.OnGpu.Bytes < MuchLarger * coming || idleFor(next) > InUse))
                victims.Add(next);
        Eviction.Spare(victims, FitsOnceFree);
        victims.ForEach(r => r.LeaveFor(wanted));
        return Array.Exists(_others, r => r.IsLeaving) && !FitsWhole;
    }

    /// <summary>Those that got fewer layers while others were there.</summary>
    private bool LoadAgain()
    {
        var crowded = Array.FindAll(wanted, r => r is { WasCrowded: true, IsReady: true, IsHeld: false });
        Array.ForEach(crowded, r => r.Leave());
        return Array.Exists(crowded, r => r.IsLeaving);
    }

    private bool FitsOnceFree(List<Resident> gone) => FitsWithout([.. gone, .. _others.Where(r => r.IsLeaving)]);

    private bool FitsWithout(List<Resident> gone) => BytesWithout(gone) <= wanted.Max(r => r.Machine!.GpuBytes);

    private long BytesWithout(List<Resident> gone) => Footprint.Sum(_others.Where(r => r.TakesMemory).Except(gone).Select(r => r.OnGpu).Concat(wanted.Select(r => r.WholeOnGpu)));
}
