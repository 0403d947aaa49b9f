using System.Runtime.Intrinsics.X86;
using Xunit;

namespace Mesh.Testing;

/// <summary>For tests of models that compute with the mesh's own kernels.</summary>
public static class OwnKernels
{
    /// <summary>How the name of a quantized model's kernels begins on this processor.</summary>
    public static string Default => AreSupported ? "mesh avx" : "ggml";

    private static bool AreSupported => Avx2.IsSupported && Fma.IsSupported;

    public static void SkipIfMissing() => Skip.IfNot(AreSupported, "The kernels need x64 with AVX2.");
}
