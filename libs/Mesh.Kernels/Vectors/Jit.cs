[module: SkipLocalsInit]

namespace Mesh.Kernels.Vectors;

/// <summary>What the kernels ask of the compiler.</summary>
internal static class Jit
{
    public const MethodImplOptions Inline = MethodImplOptions.AggressiveInlining;

    /// <summary>
    /// Compiled for this processor, and optimized at the first call: precompiled code has no AVX-512, and tiering would take 30,000 calls.
    /// It is not inlined, because the compiler stops inlining, and keeping vectors in registers, in a method with too many locals.
    /// </summary>
    public const MethodImplOptions Kernel = MethodImplOptions.AggressiveOptimization | MethodImplOptions.NoInlining;
}

/// <summary>A number that the compiler knows, so that code for other numbers is left out.</summary>
internal interface IConstant
{
    static abstract int Value { get; }
}

internal struct N0 : IConstant { public static int Value => 0; }
internal struct N1 : IConstant { public static int Value => 1; }
internal struct N2 : IConstant { public static int Value => 2; }
internal struct N3 : IConstant { public static int Value => 3; }
internal struct N4 : IConstant { public static int Value => 4; }
internal struct N5 : IConstant { public static int Value => 5; }
internal struct N6 : IConstant { public static int Value => 6; }
internal struct N7 : IConstant { public static int Value => 7; }
internal struct N8 : IConstant { public static int Value => 8; }
