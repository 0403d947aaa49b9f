using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;

namespace Mesh.Kernels.Products;

/// <summary>The inner loop of a product: one panel times a few tokens. A token's result is the same in every tile, and at every width.</summary>
internal static unsafe class Tile<V, F> where V : unmanaged, IVector<V> where F : struct, IFormat
{
    /// <summary>Of a group: its halves, or the high and the low bits of its codes.</summary>
    private static int Runs { [MethodImpl(Inline)] get => F.Steps == 4 || (typeof(F).IsAssignableTo(typeof(IWideFormat)) && !V.HasVnni) ? 2 : 1; }

    /// <summary>Adds a panel's share to each token's totals, and meanwhile prefetches the weights that come next.</summary>
    /// <param name="sums">Scratch for a tile, all zero before and after.</param>
    [MethodImpl(Inline)]
    public static void Multiply(
        Pair<V>* panel, int groups, RoundedInputs* inputs, int tokens, Pair<V>* totals, Pair<V>* sums, byte* ahead, nint aheadBytes)
    {
        var steps = Panel.Groups * Runs * F.Steps;
        var stride = (int)aheadBytes / (steps * ((tokens + V.MaxTile - 1) / V.MaxTile)) + 1;
        for (; tokens > 0; tokens -= V.MaxTile, inputs += V.MaxTile, totals += V.MaxTile, ahead += steps * stride)
            switch (Math.Min(tokens, V.MaxTile))
            {
                case 1: Multiply<N1>(panel, groups, inputs, totals, sums, ahead, stride); break;
                case 2: Multiply<N2>(panel, groups, inputs, totals, sums, ahead, stride); break;
                case 3: Multiply<N3>(panel, groups, inputs, totals, sums, ahead, stride); break;
                case 4: Multiply<N4>(panel, groups, inputs, totals, sums, ahead, stride); break;
                case 5: Multiply<N5>(panel, groups, inputs, totals, sums, ahead, stride); break;
                case 6: Multiply<N6>(panel, groups, inputs, totals, sums, ahead, stride); break;
                case 7: Multiply<N7>(panel, groups, inputs, totals, sums, ahead, stride); break;
                default: Multiply<N8>(panel, groups, inputs, totals, sums, ahead, stride); break;
            }
    }

    [MethodImpl(Kernel)]
    private static void Multiply<N>(Pair<V>* panel, nint groups, RoundedInputs* inputs, Pair<V>* totals, Pair<V>* sums, byte* ahead, nint stride)
        where N : struct, IConstant
    {
        Unsafe.SkipInit(out Accumulators<V, N> tile);
        var part = panel;
        var coming = (byte*)(inputs + V.MaxTile);
        for (nint group = 0; group < groups; group++, part += Panel.GroupLength, coming += V.MaxTile * sizeof(RoundedInputs) / Panel.Groups)
        {
            if (N.Value == V.MaxTile)
                PrefetchInputs(coming);
            nint run = 0;
            do
            {
                var weights = part + Panel.Codes + run * F.Steps;
                var codes = (int*)inputs + 8 * group + (F.Steps == 4 ? 4 * run : 0);
                if (F.Zero != 0)
                    tile.Each(new Start((int*)inputs + RoundedInputs.StartsAt + 2 * group + run));
                else
                    tile = default;
                for (var end = codes + F.Steps; codes < end; weights += 2, codes += 2, ahead += 2 * stride)
                {
                    Sse.Prefetch1(ahead);
                    Sse.Prefetch1(ahead + stride);
                    tile.Each(new Dot(weights[0], codes));
                    tile.Each(new Dot(weights[1], codes + 1));
                }
                tile.Each(new Keep(Factor(part, run), sums));
            }
            while (Runs > 1 && ++run < Runs);
            if (F.Groups > 1)
                continue;
            if (Runs > 1)
                tile.Each(new Take(sums));
            tile.Each(new Scale(part[Panel.Delta], (float*)inputs + RoundedInputs.DeltasAt + group, totals));
            if (F.HasOffsets)
                tile.Each(new AddOffset(part[Panel.Offset], (float*)inputs + RoundedInputs.SumsAt + group));
            tile.Each(new Store(totals));
        }
        if (F.Groups > 1)
            Finish<N>(panel, inputs, totals, sums);
    }

    [MethodImpl(Kernel)]
    private static void Finish<N>(Pair<V>* panel, RoundedInputs* inputs, Pair<V>* totals, Pair<V>* sums) where N : struct, IConstant
    {
        Unsafe.SkipInit(out Accumulators<V, N> tile);
        tile.Each(new Take(sums));
        tile.Each(new Scale(panel[Panel.Delta], (float*)inputs + RoundedInputs.DeltasAt, totals));
        if (F.HasOffsets)
            for (nint group = 0; group < Panel.Groups; group++, panel += Panel.GroupLength)
                tile.Each(new AddOffset(panel[Panel.Offset], (float*)inputs + RoundedInputs.SumsAt + group));
        tile.Each(new Store(totals));
    }

    /// <summary>An eighth of the next tile's. The processor does not foresee them, because a tile reads its tokens side by side.</summary>
    [MethodImpl(Inline)]
    private static void PrefetchInputs(byte* from)
    {
        Sse.Prefetch0(from);
        Sse.Prefetch0(from + 64);
        Sse.Prefetch0(from + 128);
        if (V.MaxTile == 4)
            return;
        Sse.Prefetch0(from + 192);
        Sse.Prefetch0(from + 256);
        Sse.Prefetch0(from + 320);
    }

    /// <summary>For a type without factors: 16 for the high bits of wide codes, and otherwise 1.</summary>
    [MethodImpl(Inline)] private static V PlainFactor(nint run) => V.All(Runs == 2 && run == 0 ? 0x0010_0010 : 0x0001_0001);

    [MethodImpl(Inline)]
    private static Pair<V> Factor(Pair<V>* group, nint run) => F.Groups > 1 ? group[Panel.Factors + run] : new(PlainFactor(run), PlainFactor(run));

    [method: MethodImpl(Inline)]
    private readonly struct Start(int* starts) : IRowStep<V>
    {
        [MethodImpl(Inline)]
        public void Apply(ref Pair<V> sums, nint token) => sums.First = sums.Second = V.All(starts[token * RoundedInputs.Words]);
    }

    [method: MethodImpl(Inline)]
    private readonly struct Dot(Pair<V> weights, int* codes) : IRowStep<V>
    {
        [MethodImpl(Inline)]
        public void Apply(ref Pair<V> sums, nint token)
        {
            var inputs = V.All(codes[token * RoundedInputs.Words]);
            sums.First = V.Dot(sums.First, weights.First, inputs);
            sums.Second = V.Dot(sums.Second, weights.Second, inputs);
        }
    }

    /// <summary>Widens a run's sums, and adds them to those of the block's other runs.</summary>
    [method: MethodImpl(Inline)]
    private readonly struct Keep(Pair<V> factor, Pair<V>* block) : IRowStep<V>
    {
        [MethodImpl(Inline)]
        public void Apply(ref Pair<V> sums, nint token)
        {
            if (F.Groups > 1 || !V.HasVnni)
            {
                sums.First = V.Widen(sums.First, factor.First);
                sums.Second = V.Widen(sums.Second, factor.Second);
            }
            if (F.Groups > 1 || Runs > 1)
            {
                block[token].First += sums.First;
                block[token].Second += sums.Second;
            }
        }
    }

    [method: MethodImpl(Inline)]
    private readonly struct Take(Pair<V>* block) : IRowStep<V>
    {
        [MethodImpl(Inline)]
        public void Apply(ref Pair<V> sums, nint token)
        {
            sums = block[token];
            block[token] = default;
        }
    }

    /// <summary>Turns a block's integer sums into totals.</summary>
    [method: MethodImpl(Inline)]
    private readonly struct Scale(Pair<V> delta, float* deltas, Pair<V>* totals) : IRowStep<V>
    {
        [MethodImpl(Inline)]
        public void Apply(ref Pair<V> sums, nint token)
        {
            var inputs = V.All(deltas[token * RoundedInputs.Words]);
            sums.First = V.MultiplyAdd(V.Multiply(V.ToFloat(sums.First), delta.First), inputs, totals[token].First);
            sums.Second = V.MultiplyAdd(V.Multiply(V.ToFloat(sums.Second), delta.Second), inputs, totals[token].Second);
        }
    }

    [method: MethodImpl(Inline)]
    private readonly struct AddOffset(Pair<V> offset, float* inputSums) : IRowStep<V>
    {
        [MethodImpl(Inline)]
        public void Apply(ref Pair<V> sums, nint token) => sums.MultiplyAdd(offset, V.All(inputSums[token * RoundedInputs.Words]));
    }

    [method: MethodImpl(Inline)]
    private readonly struct Store(Pair<V>* totals) : IRowStep<V>
    {
        [MethodImpl(Inline)] public void Apply(ref Pair<V> sums, nint token) => totals[token] = sums;
    }
}
