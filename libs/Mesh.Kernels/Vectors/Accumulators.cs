namespace Mesh.Kernels.Vectors;

/// <summary>What happens to each row's sums.</summary>
internal interface IRowStep<V> where V : unmanaged, IVector<V>
{
    /// <param name="row">A constant, so that addresses that follow from it cost nothing.</param>
    void Apply(ref Pair<V> sums, nint row);
}

/// <summary>The sums of N rows. As a local they stay in registers, which an array or a loop would prevent.</summary>
internal struct Accumulators<V, N> where V : unmanaged, IVector<V> where N : struct, IConstant
{
    private Pair<V> _0, _1, _2, _3, _4, _5, _6, _7;

    [MethodImpl(Inline)]
    public void Each<TStep>(TStep step) where TStep : struct, IRowStep<V>
    {
        // Comparing types is decided before anything is inlined, which saves the compiler's time and its limited locals.
        step.Apply(ref _0, 0);
        if (typeof(N) == typeof(N1)) return;
        step.Apply(ref _1, 1);
        if (typeof(N) == typeof(N2)) return;
        step.Apply(ref _2, 2);
        if (typeof(N) == typeof(N3)) return;
        step.Apply(ref _3, 3);
        if (typeof(N) == typeof(N4)) return;
        step.Apply(ref _4, 4);
        if (typeof(N) == typeof(N5)) return;
        step.Apply(ref _5, 5);
        if (typeof(N) == typeof(N6)) return;
        step.Apply(ref _6, 6);
        if (typeof(N) == typeof(N7)) return;
        step.Apply(ref _7, 7);
    }
}
