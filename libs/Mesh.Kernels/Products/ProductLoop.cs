using System.Runtime.Intrinsics.X86;
using Mesh.Kernels.Products.Formats;
using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Products;

/// <summary>
/// One thread's part of a product. It takes a strip of rows at a time, transposes and unpacks it panel by panel, and multiplies each panel
/// by all tokens of a pass. The next strip is prefetched meanwhile. A pass of one token takes a shorter way.
/// </summary>
internal unsafe struct ProductLoop<V, F> where V : unmanaged, IVector<V> where F : struct, IFormat
{
    /// <summary>A pass's rounded inputs should stay in the second cache. With too few tokens, unpacking would count.</summary>
    private const int PassBytes = 512 << 10, MinPassTokens = 128, MaxPassTokens = 256;

    /// <summary>Up to so many panels of inputs, each thread rounds them all. That is quicker than waiting for each other.</summary>
    private const int FewInputs = 64;

    /// <summary>A panel's bytes in the file are at most 272 for each row, and transposing reads up to 31 more.</summary>
    private const int MaxWords = 80, Overread = 32;

    private ProductPlan _plan;
    private readonly Pair<V>* _panel, _sums, _totals;
    private readonly V* _words;
    private readonly byte** _rows;
    private readonly byte* _lastRow;
    private RoundedInputs* _inputs;
    private readonly int _groups, _panels;

    [MethodImpl(Inline)]
    private ProductLoop(in Product product, ref Arena arena)
    {
        _groups = product.Weights.Columns / 32;
        _panels = (_groups + Panel.Groups - 1) / Panel.Groups;
        _panel = arena.Take<Pair<V>>(Panel.Groups * Panel.GroupLength);
        _words = arena.Take<V>(MaxWords);
        _sums = arena.Take<Pair<V>>(V.MaxTile);
        _rows = (byte**)arena.Take<nint>(Pair<V>.Lanes);
        _totals = arena.Take<Pair<V>>(MaxPassTokens);
        _inputs = arena.Take<RoundedInputs>(FewInputs);
        _lastRow = arena.Take<byte>(RowBytes + Overread);
        _plan = new(product, ref arena);
    }

    private readonly int RowBytes { [MethodImpl(Inline)] get => _groups / F.Groups * F.BlockBytes; }

    [MethodImpl(Kernel)]
    public static void Run(in Product product, Workspace workspace, int thread, int threads)
    {
        var arena = new Arena(null);
        _ = new ProductLoop<V, F>(product, ref arena);
        arena = new(workspace.Own(thread, arena.Used));
        var loop = new ProductLoop<V, F>(product, ref arena);
        var passTokens = Math.Clamp(PassBytes / (loop._panels * sizeof(RoundedInputs)) & ~7, MinPassTokens, MaxPassTokens);
        loop._plan.Make(product, passTokens, clears: thread == 0);
        loop.RoundInputs(workspace, threads);
        for (var token = 0; token < V.MaxTile; token++)
            loop._sums[token] = default;

        var strips = (product.Weights.Rows + Pair<V>.Lanes - 1) / Pair<V>.Lanes;
        var share = new Share(loop._plan.PassCount * strips, thread, threads);
        for (int item = share.Next(workspace), next; item >= 0; item = next)
        {
            next = share.Next(workspace);
            var (pass, strip) = Math.DivRem(item, strips);
            var (nextPass, nextStrip) = Math.DivRem(next < 0 ? item : next, strips);
            var ahead = product.Weights.Row(nextStrip * Pair<V>.Lanes, loop._plan.Passes[nextPass].Matrix);
            loop.Multiply(product.Weights, loop._plan.Passes[pass], strip * Pair<V>.Lanes, ahead);
        }
    }

    /// <summary>The tokens of a panel lie side by side.</summary>
    [MethodImpl(Inline)]
    private void RoundInputs(Workspace workspace, int threads)
    {
        var tokens = _plan.TokenCount;
        if (tokens * _panels <= FewInputs)
        {
            RoundInputs(0, tokens);
            return;
        }
        _inputs = (RoundedInputs*)workspace.Shared((nint)tokens * _panels * sizeof(RoundedInputs));
        var most = Math.Max(1, tokens / (4 * threads));
        for (int first; (first = workspace.TakePreparation(most)) < tokens;)
        {
            var count = Math.Min(most, tokens - first);
            RoundInputs(first, count);
            workspace.OnPrepared(count);
        }
        workspace.AwaitPreparation(tokens);
    }

    [MethodImpl(Inline)]
    private readonly void RoundInputs(int first, int count)
    {
        for (var token = first; token < first + count; token++)
            for (var panel = 0; panel < _panels; panel++)
            {
                var inputs = _plan.Tokens[token].Inputs + panel * Panel.Columns;
                if (V.HasVnni && _plan.Tokens[token].IsAlone)
                    RoundedInputs.Round<Ymm<N0>, F>(inputs, GroupsOf(panel), InputsOf(panel, token));
                else
                    RoundedInputs.Round<V, F>(inputs, GroupsOf(panel), InputsOf(panel, token));
            }
    }

    [MethodImpl(Kernel)]
    private readonly void Multiply(in View weights, ProductPlan.Pass pass, int firstRow, byte* ahead)
    {
        var rows = Math.Min(Pair<V>.Lanes, weights.Rows - firstRow);
        var start = weights.Row(firstRow, pass.Matrix);
        for (var row = 0; row < rows; row++, start += weights.RowStride)
            _rows[row] = start;
        // Transposing reads past a row's end, and behind a matrix the mapping may end. Rows that a strip lacks repeat its last one.
        if (firstRow + rows == weights.Rows)
        {
            Unsafe.CopyBlockUnaligned(_lastRow, _rows[rows - 1], (uint)RowBytes);
            for (var row = rows - 1; row < Pair<V>.Lanes; row++)
                _rows[row] = _lastRow;
        }
        for (var token = 0; token < pass.Count; token++)
            _totals[token] = default;

        if (pass.Count > 1)
            MultiplySeveral(pass, firstRow, ahead);
        else if (typeof(V) == typeof(Zmm) && !typeof(F).IsAssignableTo(typeof(IWideFormat)))
            MultiplyOne(InputsOf(0, pass.First), ahead);
        else
            MultiplyRows(InputsOf(0, pass.First), ahead);

        for (var token = 0; token < pass.Count; token++)
        {
            var outputs = _plan.Tokens[pass.First + token].Outputs + firstRow;
            if (rows == Pair<V>.Lanes)
                *(Pair<V>*)outputs = _totals[token];
            else
                Unsafe.CopyBlockUnaligned(outputs, _totals + token, (uint)(rows * sizeof(float)));
        }
    }

    [MethodImpl(Kernel)]
    private readonly void MultiplyOne(RoundedInputs* inputs, byte* ahead)
    {
        for (nint left = _groups, offset = 0; left > 0; left -= Panel.Groups, offset += Unpacking<V, F>.PanelBytes, inputs += _plan.TokenCount)
        {
            var groups = Math.Min(left, Panel.Groups);
            var bytes = F.Groups > 1 ? F.BlockBytes : groups * F.BlockBytes;
            for (nint half = 0; half < 2; half++, ahead += V.Lanes * bytes)
            {
                var rest = Unpacking<V, F>.Transpose(_rows + half * V.Lanes, offset, bytes, _words, ahead);
                SingleToken<V, F>.Multiply(_words, groups, new((V*)_panel), inputs, (V*)_totals + half, rest);
            }
        }
    }

    [MethodImpl(Inline)]
    private readonly void MultiplyRows(RoundedInputs* inputs, byte* ahead)
    {
        const int Rows = RowProduct<F>.Rows;
        for (var row = 0; row < Pair<V>.Lanes; row += Rows)
            RowProduct<F>.Multiply(_rows + row, _groups, inputs, _plan.TokenCount, (Ymm<N0>*)_words, (Ymm<N0>*)_panel,
                (Ymm<N0>*)_totals + row / Rows, row + Rows < Pair<V>.Lanes ? _rows[row + Rows] : ahead);
    }

    [MethodImpl(Kernel)]
    private readonly void MultiplySeveral(ProductPlan.Pass pass, int firstRow, byte* ahead)
    {
        // Transposing would wait for its prefetches. Where the tiles have time for all of them, it gets an address that is cached.
        var tilesPrefetchAll = pass.Count > 3 * V.MaxTile;
        for (var (panel, token) = (0, 0); panel < _panels; panel++)
        {
            var bytes = GroupsOf(panel) / F.Groups * F.BlockBytes;
            var end = ahead + Pair<V>.Lanes * bytes;
            for (nint half = 0; half < 2; half++)
            {
                var from = tilesPrefetchAll ? (byte*)_words : ahead;
                var rest = Unpacking<V, F>.Transpose(_rows + half * V.Lanes, panel * Unpacking<V, F>.PanelBytes, bytes, _words, from);
                ahead = tilesPrefetchAll ? ahead : rest;
                PanelWriter<V, F>.Fill(_words, GroupsOf(panel), new((V*)_panel + half));
            }
            // The outputs lie a row apart, where the processor does not foresee them.
            for (; token * _panels < pass.Count * (panel + 1); token++)
            {
                var outputs = _plan.Tokens[pass.First + token].Outputs + firstRow;
                Sse.Prefetch1(outputs);
                Sse.Prefetch1(outputs + Pair<V>.Lanes - 1);
            }
            Tile<V, F>.Multiply(_panel, GroupsOf(panel), InputsOf(panel, pass.First), pass.Count, _totals, _sums, ahead, (nint)(end - ahead));
            ahead = end;
        }
    }

    [MethodImpl(Inline)] private readonly int GroupsOf(int panel) => Math.Min(Panel.Groups, _groups - panel * Panel.Groups);

    [MethodImpl(Inline)] private readonly RoundedInputs* InputsOf(int panel, int token) => _inputs + ((nint)panel * _plan.TokenCount + token);
}
