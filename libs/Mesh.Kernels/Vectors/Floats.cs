namespace Mesh.Kernels.Vectors;

/// <summary>Functions of numbers for which .NET has no instruction.</summary>
internal static class Floats<V> where V : unmanaged, IVector<V>
{
    /// <summary>The half-precision number in the low 16 bits of each lane, exactly. An infinity or NaN becomes finite, from 65,536 on.</summary>
    [MethodImpl(Inline)] public static V LowHalf(V words) => Half(words << 16 >> 3);

    /// <summary>As <see cref="LowHalf"/>, of the high 16 bits.</summary>
    [MethodImpl(Inline)] public static V HighHalf(V words) => Half(words >> 3);

    /// <summary>As <see cref="LowHalf"/>, of numbers that lie side by side.</summary>
    [MethodImpl(Inline)] public static unsafe V LoadHalves(short* from) => Half(V.LoadShorts(from) << 13);

    /// <summary>Makes infinite what was not finite in half precision: times 2^112, it overflows.</summary>
    [MethodImpl(Inline)] public static V WithInfinities(V halves) => V.Multiply(V.Multiply(halves, V.All(239 << 23)), V.All(15 << 23));

    /// <summary>Two to a power of at most 127, with a relative error below 3e-7. It is 0 from -127 down.</summary>
    [MethodImpl(Inline)]
    public static V Exp2(V power)
    {
        power = V.Max(V.All(-127f), power);
        var whole = V.Round(power);
        var rest = V.Subtract(power, V.ToFloat(whole));
        var sum = V.MultiplyAdd(V.All(1.32647273e-3f), rest, V.All(9.67151305e-3f));
        sum = V.MultiplyAdd(sum, rest, V.All(5.55073375e-2f));
        sum = V.MultiplyAdd(sum, rest, V.All(2.40222421e-1f));
        sum = V.MultiplyAdd(sum, rest, V.All(6.93146978e-1f));
        return V.Multiply(V.MultiplyAdd(sum, rest, V.All(1f)), (whole + V.All(127)) << 23);
    }

    /// <summary>
    /// No operand is subnormal, which would cost Intel's processors 150 cycles. With its exponent moved, a subnormal half reads as
    /// 2^-15 * (1 + m), and twice that less 2^-14 is its value. For every other half, that is the greater of the two.
    /// </summary>
    /// <param name="bits">A half's exponent and mantissa from bit 13 on, and its sign in bit 31.</param>
    [MethodImpl(Inline)]
    private static V Half(V bits)
    {
        var normal = (bits & V.All(0x0fffe000)) + V.All(112 << 23);
        return V.Min(normal, V.MultiplyAdd(normal, V.All(2f), V.All(-1f / 16384))) | bits & V.All(int.MinValue);
    }
}
