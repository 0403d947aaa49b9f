using System.Runtime.Intrinsics.X86;

namespace Mesh.Kernels.Vectors;

/// <summary>The instructions that kernels are compiled for.</summary>
public enum InstructionSet
{
    Avx2,
    AvxVnni,
    Avx512,
}

public static class InstructionSets
{
    /// <summary>Those of this processor, the fastest last. There are none on Arm, or without AVX2.</summary>
    public static IReadOnlyList<InstructionSet> Supported { get; } = Find();

    // Precompiled code would answer for the processor that it was compiled for.
    [MethodImpl(Kernel)]
    private static InstructionSet[] Find() =>
        !Avx2.IsSupported || !Fma.IsSupported ? []
        : [InstructionSet.Avx2, .. If(AvxVnni.IsSupported, InstructionSet.AvxVnni), .. If(Avx512BW.IsSupported, InstructionSet.Avx512)];

    private static InstructionSet[] If(bool isSupported, InstructionSet set) => isSupported ? [set] : [];
}
