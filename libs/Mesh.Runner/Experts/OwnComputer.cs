using Mesh.Contracts.Experts;
using Mesh.Platform.Status;

namespace Mesh.Runner.Experts;

/// <summary>What this process says of the machine that it runs on.</summary>
public static class OwnComputer
{
    /// <param name="hardware">Null while its GPUs are not found yet.</param>
    public static Computer With(Hardware? hardware) => new(CpuName.Here, Environment.ProcessorCount, SystemMemory.Here.Bytes, hardware?.Gpus ?? []);
}
