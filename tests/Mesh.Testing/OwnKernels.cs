using System.Runtime.Intrinsics.X86;
using Xunit;

namespace Mesh.Testing;

/// <summary>For tests of models that compute with the mesh's own kernels.</summary>
public static class OwnKernels
{
    public static void SkipIfMissing() => Skip.IfNot(Avx2.IsSupported && Fma.IsSupported, "The kernels need x64 with AVX2.");
}
