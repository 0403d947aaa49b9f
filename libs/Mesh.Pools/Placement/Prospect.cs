using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools.Placement;

/// <summary>What an expert would get on one worker.</summary>
/// <param name="Speed">A rank: higher is faster, and 0 is the CPU.</param>
/// <param name="HasIt">The worker has the expert in memory, perhaps for another router.</param>
/// <param name="HasRoom">No other expert would have to be unloaded.</param>
/// <param name="HasWeights">Another expert there uses the same file.</param>
/// <param name="Crowd">Other experts on the worker's machine, and on the worker itself.</param>
/// <param name="Hash">Of the expert and the worker: an order among equals that every router agrees on.</param>
internal sealed record Prospect(WorkerProfile Worker, int Speed, bool HasIt, bool HasRoom, bool HasWeights, (int Machine, int Worker) Crowd, ulong Hash)
{
    /// <summary>A GPU with room for less of a model counts as full.</summary>
    private const double MinGpuShare = 0.1;

    /// <param name="worker">With hardware.</param>
    /// <param name="others">See <see cref="ByMachine"/>.</param>
    /// <param name="loaded">What the worker has of the expert in memory.</param>
    public static Prospect Of(Tenant expert, WorkerProfile worker, ILookup<string, (Tenant Expert, WorkerProfile Worker)> others, LoadedExpert? loaded)
    {
        var near = others[worker.Memory.Machine].ToArray();
        var here = near.Where(other => other.Worker.Key == worker.Key).ToArray();
        var own = new Footprint(expert.Bytes, worker.Key, expert.Weights);
        var memory = near.Where(other => worker.Memory.Covers(other.Worker.Memory))
            .Select(other => new Footprint(other.Expert.Bytes, other.Worker.Key, other.Expert.Weights));
        return new(
            worker,
            expert.Spec.GpuLayers == 0 ? 0
                : SpeedOf(worker.Hardware!, Math.Max(GpuShareOf(own with { Bytes = expert.WantedGpuBytes }, worker.Hardware!, near), loaded?.GpuShare ?? 0)),
            HasIt: loaded is not null,
            HasRoom: Footprint.Sum(memory.Append(own)) <= worker.Memory.BudgetBytes,
            HasWeights: own.Weights is { } weights && Array.Exists(here, other => other.Expert.Weights?.Id == weights.Id),
            (near.Length, here.Length),
            BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{expert.Expert} {worker.Name} {worker.Key}"))));
    }

    /// <summary>The experts that take memory, each with its worker.</summary>
    public static ILookup<string, (Tenant Expert, WorkerProfile Worker)> ByMachine(IEnumerable<Tenant> experts, IReadOnlyList<WorkerProfile> workers) =>
        experts.Join(workers, expert => expert.Worker, worker => worker.Key, (expert, worker) => (expert, worker)).ToLookup(placed => placed.worker.Memory.Machine);

    /// <summary>The workers of a machine share its GPUs.</summary>
    private static double GpuShareOf(Footprint own, Hardware hardware, (Tenant Expert, WorkerProfile Worker)[] near)
    {
        var there = near.Where(other => other.Worker.Hardware is { Gpus.Count: > 0 } && other.Expert.GpuBytes > 0)
            .Select(other => new Footprint(other.Expert.GpuBytes, other.Worker.Key, other.Expert.Weights)).ToArray();
        var taken = Footprint.Sum(there);
        return (double)(hardware.Gpus.Sum(gpu => gpu.BudgetBytes) - taken) / Math.Max(1, Footprint.Sum(there.Append(own)) - taken);
    }

    /// <summary>First by how much of the model is on the GPU, then by the kind of GPU.</summary>
    private static int SpeedOf(Hardware hardware, double gpuShare)
    {
        if (hardware.Gpus.Count == 0 || gpuShare < MinGpuShare)
            return 0;
        var kind = hardware.Backend != "vulkan" ? 3 : hardware.Gpus.All(gpu => gpu.SharesMemory) ? 1 : 2;
        return kind + gpuShare switch { >= 1 => 30, >= 0.5 => 20, _ => 10 };
    }
}
