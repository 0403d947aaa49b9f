namespace Mesh.Kernels.Vectors;

/// <summary>Two vectors side by side. They share each broadcast operand, so that a loop is bound by its multiplications and not by its loads.</summary>
[method: MethodImpl(Inline)]
internal struct Pair<V>(V first, V second) where V : unmanaged, IVector<V>
{
    public V First = first, Second = second;

    public static int Lanes { [MethodImpl(Inline)] get => 2 * V.Lanes; }

    /// <summary>Adds a product of single-precision numbers.</summary>
    [MethodImpl(Inline)]
    public void MultiplyAdd(Pair<V> a, V b)
    {
        First = V.MultiplyAdd(a.First, b, First);
        Second = V.MultiplyAdd(a.Second, b, Second);
    }
}
