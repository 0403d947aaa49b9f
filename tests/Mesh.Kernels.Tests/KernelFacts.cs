using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Tests;

public sealed class KernelFactAttribute : FactAttribute
{
    public KernelFactAttribute() => Skip = InstructionSets.Supported.Count == 0 ? "The kernels need x64 with AVX2." : null;
}

public sealed class KernelTheoryAttribute : TheoryAttribute
{
    public KernelTheoryAttribute() => Skip = new KernelFactAttribute().Skip;
}
