using Mesh.Contracts.Experts;

namespace Mesh.Runner.Experts;

/// <summary>What this worker computes with.</summary>
public interface IHardwareSource
{
    /// <summary>Never fails: the CPU is what remains. As a rule it takes less than a second, but minutes where a GPU's libraries are downloaded first.</summary>
    Task<Hardware> Found { get; }
}
