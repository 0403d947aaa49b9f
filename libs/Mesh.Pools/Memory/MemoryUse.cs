using Mesh.Contracts.Experts;

namespace Mesh.Pools.Memory;

/// <summary>The memory that models take on one machine.</summary>
/// <param name="Bytes">In main memory and on GPUs together.</param>
/// <param name="GpuBytes">The part of that on GPUs.</param>
public readonly record struct MemoryUse(long Bytes, long GpuBytes)
{
    /// <summary>Shared weights count once.</summary>
    /// <param name="loaded">Whole models, each with its card.</param>
    public static MemoryUse Of(IEnumerable<ExpertStatus> loaded)
    {
        var (all, onGpus) = (new List<Footprint>(), new List<Footprint>());
        foreach (var status in loaded)
        {
            // A joined machine is one process, whichever workers relay its models.
            var (card, process) = (status.Model!, status.Model!.IsJoined ? null : status.Worker);
            all.Add(new(status.TotalBytes, process, Footprint.SharedOf(card)));
            if (card.Offload is { GpuBytes: > 0 and var bytes })
                onGpus.Add(all[^1] with { Bytes = bytes });
        }
        return new(Footprint.Sum(all), Footprint.Sum(onGpus));
    }
}
