using System.Runtime.CompilerServices;
using Mesh.Kernels.Vectors;
using Avx2 = Mesh.Kernels.Vectors.Ymm<Mesh.Kernels.Vectors.N0>;

namespace Mesh.Kernels.Tests.Vectors;

public sealed class FloatsTests
{
    [KernelFact]
    public void Every_half_converts_exactly()
    {
        for (var bits = 0; bits <= ushort.MaxValue; bits++)
        {
            var half = BitConverter.UInt16BitsToHalf((ushort)bits);
            var expected = Half.IsNaN(half) ? float.CopySign(float.PositiveInfinity, (short)bits) : (float)half;

            Assert.Equal(expected, First(Floats<Avx2>.WithInfinities(Floats<Avx2>.LowHalf(Avx2.All(bits | 0x1234_0000)))));
            Assert.Equal(expected, First(Floats<Avx2>.WithInfinities(Floats<Avx2>.HighHalf(Avx2.All(bits << 16 | 0xffff)))));
        }
    }

    [KernelFact]
    public void Powers_of_two_are_right_to_the_last_bits()
    {
        for (var power = -125f; power < 127; power += 0.013f)
            Assert.Equal(1, First(Floats<Avx2>.Exp2(Avx2.All(power))) / Math.Pow(2, power), 3e-7);
        Assert.Equal(0, First(Floats<Avx2>.Exp2(Avx2.All(float.NegativeInfinity))));
        Assert.Equal(float.NaN, First(Floats<Avx2>.Exp2(Avx2.All(float.NaN))));
    }

    private static float First(Avx2 vector) => Unsafe.As<Avx2, float>(ref vector);
}
