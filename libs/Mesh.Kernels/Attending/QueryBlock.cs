using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Attending;

/// <summary>
/// Attention of some queries to a set of cells, a tile of cells at a time, with a running softmax. Scores are powers of two.
/// Queries and outputs that are longer than a row of <see cref="Gemm{V}"/> go on in another page of rows.
/// </summary>
internal readonly unsafe struct QueryBlock<V> where V : unmanaged, IVector<V>
{
    public const int MaxRows = 128;

    private const int Tile = Gemm<V>.RowLength, Page = MaxRows * Tile;
    private const float Log2E = 1.442695041f;

    private readonly float* _queries, _outputs, _scores, _greatest, _bias;
    private readonly V* _sums;
    private readonly Pair<V>* _strip;
    private readonly byte** _keys, _values;
    private readonly int* _columns, _cells;
    private readonly short* _mask;
    private readonly int _keyLength, _valueLength;

    [MethodImpl(Inline)]
    public QueryBlock(in Attention attention, ref Arena arena)
    {
        (_keyLength, _valueLength) = (attention.Keys.Columns, attention.Values.Columns);
        _queries = arena.Take<float>((_keyLength + Tile - 1) / Tile * Page);
        _outputs = arena.Take<float>((_valueLength + Tile - 1) / Tile * Page);
        _scores = arena.Take<float>(Page);
        _greatest = arena.Take<float>(MaxRows);
        _sums = arena.Take<V>(MaxRows);
        _strip = arena.Take<Pair<V>>(Tile);
        _keys = (byte**)arena.Take<nint>(Tile);
        _values = (byte**)arena.Take<nint>(Tile);
        _bias = arena.Take<float>(Tile);
        _mask = arena.Take<short>(Tile);
        _columns = arena.Take<int>(attention.Mask.Columns);
        _cells = attention.Cells.Data is null ? _columns : arena.Take<int>(attention.Mask.Columns);
    }

    /// <param name="heads">Some of those that share a head of keys, or all of several. Each tile goes through these in turn.</param>
    /// <param name="count">Of the cells that any of the tokens sees.</param>
    [MethodImpl(Kernel)]
    public void Attend(in Attention attention, int stream, (int First, int Count) heads, (int First, int Count) tokens, CellSet seen, int count)
    {
        var sharing = Math.Min(heads.Count, attention.Queries.Matrices / attention.Keys.Matrices);
        var (rows, keyHeads) = (tokens.Count * sharing, heads.Count / sharing);
        for (var row = 0; row < rows * keyHeads; row++)
            Begin(attention, row, heads.First + row / rows * sharing + row % sharing, tokens.First + row % rows / sharing, stream);
        seen.List(_columns);
        if (attention.Cells.Data is not null)
            Translate((int*)attention.Cells.Row(stream), count);
        var (head, batch) = (heads.First * attention.Keys.Matrices / attention.Queries.Matrices, stream * attention.Keys.Batches / attention.Queries.Batches);
        if (count > 0)
            Point(_keys, attention.Keys.Row(0, head, batch), attention.Keys.RowStride, 0, count);
        for (var first = 0; first < count; first += Tile)
            for (var (part, cells) = (0, Math.Min(Tile, count - first)); part < keyHeads; part++)
            {
                Point(_values, attention.Values.Row(0, head + part, batch), attention.Values.RowStride, first, count);
                Score(part * rows, rows, cells);
                for (var token = 0; token < tokens.Count; token++)
                {
                    if (part == 0 || tokens.Count > 1)
                        ReadMask((short*)attention.Mask.Row(tokens.First + token, 0, stream % attention.Mask.Batches), _columns + first, cells);
                    Weigh(part * rows + token * sharing, sharing, cells);
                }
                var (nextHead, nextFirst) = part + 1 < keyHeads ? (head + part + 1, first) : (head, first + Tile);
                Point(_keys, attention.Keys.Row(0, nextHead, batch), attention.Keys.RowStride, nextFirst, count);
                AddValues(part * rows, rows, cells);
            }
        for (var row = 0; row < rows * keyHeads; row++)
        {
            var outputs = attention.Outputs.Row(heads.First + row / rows * sharing + row % sharing, tokens.First + row % rows / sharing, stream);
            var sum = V.Sum(_sums[row]);
            Scale(row, V.All(sum == 0 ? 0 : 1 / sum), (float*)outputs);
        }
    }

    [MethodImpl(Inline)]
    private static V* At(float* pages, int row, int column) => (V*)(pages + (uint)column / Tile * Page + row * Tile + (uint)column % Tile);

    [MethodImpl(Kernel)]
    private void Begin(in Attention attention, int row, int head, int token, int stream)
    {
        var query = (float*)attention.Queries.Row(token, head, stream);
        for (var column = 0; column < _keyLength; column += V.Lanes)
            *At(_queries, row, column) = V.Multiply(*(V*)(query + column), V.All(attention.Scale * Log2E));
        for (var column = 0; column < _valueLength; column += V.Lanes)
            *At(_outputs, row, column) = default;
        _sums[row] = default;
        _greatest[row] = attention.Sinks is null ? float.MinValue : attention.Sinks[head] * Log2E;
        *(float*)(_sums + row) = attention.Sinks is null ? 0 : 1;
    }

    [MethodImpl(Kernel)]
    private void Translate(int* cellOfColumn, int count)
    {
        for (nint i = 0; i < count; i++)
            _cells[i] = cellOfColumn[_columns[i]];
    }

    /// <summary>Beyond the last cell, a tile repeats it.</summary>
    [MethodImpl(Kernel)]
    private void Point(byte** rows, byte* start, nint stride, int first, int count)
    {
        var cells = _cells + first;
        var (left, cell) = (Math.Min(Tile, count - first), 0);
        for (; cell < left; cell++)
            rows[cell] = start + cells[cell] * stride;
        for (var last = start + _cells[count - 1] * stride; cell < Tile; cell++)
            rows[cell] = last;
    }

    [MethodImpl(Kernel)]
    private void Score(int row, int rows, int cells)
    {
        for (var cell = 0; cell < cells; cell += Pair<V>.Lanes)
            for (var column = 0; column < _keyLength; column += Tile)
            {
                var depth = Math.Min(Tile, _keyLength - column);
                CacheStrip<V>.OfKeys(_keys + cell, 2 * column, depth, _strip, _values + cell);
                Gemm<V>.Multiply((float*)At(_queries, row, column), rows, _strip, depth, _scores + row * Tile + cell, adds: column > 0);
            }
    }

    [MethodImpl(Kernel)]
    private void ReadMask(short* mask, int* cells, int count)
    {
        if (count == Tile && cells[Tile - 1] - cells[0] == Tile - 1)
            mask += cells[0];
        else
        {
            for (var cell = 0; cell < count; cell++)
                _mask[cell] = mask[cells[cell]];
            for (var cell = count; cell % V.Lanes != 0; cell++)
                ((Half*)_mask)[cell] = Half.NegativeInfinity;
            mask = _mask;
        }
        for (var cell = 0; cell < count; cell += V.Lanes)
            *(V*)(_bias + cell) = Floats<V>.WithInfinities(Floats<V>.LoadHalves(mask + cell));
    }

    /// <summary>Turns the scores of a token's heads into weights, relative to the greatest score so far.</summary>
    [MethodImpl(Kernel)]
    private void Weigh(int row, int heads, int cells)
    {
        var bias = (V*)_bias;
        for (var last = row + heads; row < last; row++)
        {
            V* scores = (V*)(_scores + row * Tile), end = scores + (cells + V.Lanes - 1) / V.Lanes;
            V top = V.All(_greatest[row]), sum = _sums[row];
            for (V* score = scores, added = bias; score < end; score++, added++)
                top = V.Max(*score = V.MultiplyAdd(*added, V.All(Log2E), *score), top);
            var greatest = V.Greatest(top);
            if (greatest > _greatest[row])
            {
                var factor = Floats<V>.Exp2(V.All(_greatest[row] - greatest));
                Scale(row, factor, to: null);
                (sum, _greatest[row]) = (V.Multiply(sum, factor), greatest);
            }
            for (top = V.All(greatest); scores < end; scores++)
                sum = V.Add(sum, *scores = Floats<V>.Exp2(V.Subtract(*scores, top)));
            _sums[row] = sum;
        }
    }

    [MethodImpl(Kernel)]
    private void AddValues(int row, int rows, int cells)
    {
        for (var column = 0; column < _valueLength; column += Pair<V>.Lanes)
        {
            CacheStrip<V>.OfValues(_values, 2 * column, cells, _strip, _keys);
            Gemm<V>.Multiply(_scores + row * Tile, rows, _strip, cells, (float*)At(_outputs, row, column), adds: true);
        }
    }

    /// <param name="to">Null: in place.</param>
    [MethodImpl(Inline)]
    private void Scale(int row, V factor, float* to)
    {
        for (var column = 0; column < _valueLength; column += V.Lanes)
            *(to is null ? At(_outputs, row, column) : (V*)(to + column)) = V.Multiply(*At(_outputs, row, column), factor);
    }
}
