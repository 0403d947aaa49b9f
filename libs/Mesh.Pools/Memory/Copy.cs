using Mesh.Contracts.Experts;

namespace Mesh.Pools.Memory;

/// <summary>The memory that is set aside for a second copy of a model.</summary>
internal sealed class Copy(Residency residency, MachineMemory machine, long bytes, long gpuBytes, Action? onNeeded) : IDisposable
{
    private bool _wasRecalled;

    public MachineMemory Machine => machine;

    public long Bytes => bytes;

    public long GpuBytes => gpuBytes;

    public bool CanBeRecalled => onNeeded is not null;

    public void Recall()
    {
        if (!_wasRecalled)
            onNeeded?.Invoke();
        _wasRecalled = true;
    }

    public void Dispose() => residency.Remove(this);
}
