using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Work;

/// <summary>What <see cref="Workspace.Run"/> computes.</summary>
public interface IOperation
{
    /// <summary>Computes this thread's part with vectors of this kind.</summary>
    internal void Run<V>(Workspace workspace, int thread, int threads) where V : unmanaged, IVector<V>;
}
