using Mesh.Kernels.Vectors;
using Mesh.Kernels.Work;

namespace Mesh.Kernels.Attending;

/// <summary>
/// One thread's part of attention. It computes together the queries that share a head of keys and see nearly the same cells, and only over
/// those cells. So keys and values are read and converted once for all of them, and other sessions' cells cost nothing.
/// </summary>
internal static unsafe class AttentionLoop<V> where V : unmanaged, IVector<V>
{
    /// <summary>Converting a cell takes about as long as multiplying it by so many queries.</summary>
    private const int ConversionCost = 10;

    [MethodImpl(Kernel)]
    public static void Run(in Attention attention, Workspace workspace, int thread, int threads)
    {
        var arena = new Arena(null);
        Allocate(attention, ref arena, out _, out _, out _);
        arena = new(workspace.Own(thread, arena.Used));
        Allocate(attention, ref arena, out var block, out var seen, out var joined);

        var (queries, heads) = (attention.Queries, HeadsOf(attention, threads));
        var sharing = Math.Min(heads, queries.Matrices / attention.Keys.Matrices);
        var (blockTokens, parts) = (QueryBlock<V>.MaxRows / heads, queries.Matrices / heads);
        var (items, blocks) = (Items(queries, heads), (queries.Rows + blockTokens - 1) / blockTokens);
        for (var item = thread; item < items; item = threads + workspace.Take(1))
        {
            // The last tokens see the most, and come first.
            var (stream, head, token) = (item / blocks / parts, item / blocks % parts * heads, (blocks - 1 - item % blocks) * blockTokens);
            for (var end = Math.Min(token + blockTokens, queries.Rows); token < end;)
            {
                var mask = attention.Mask.Row(token, 0, stream % attention.Mask.Batches);
                var (tokens, cells) = (1, seen.Read((short*)mask));
                for (; token + tokens < end; tokens++)
                {
                    long own = joined.Read((short*)(mask + tokens * attention.Mask.RowStride)), all = seen.AddTo(joined);
                    if ((tokens * sharing + ConversionCost) * (all - cells) + sharing * all > (sharing + ConversionCost) * own)
                        break;
                    (seen, joined, cells) = (joined, seen, (int)all);
                }
                block.Attend(attention, stream, (head, heads), (token, tokens), seen, cells);
                token += tokens;
            }
        }
    }

    /// <summary>How many heads of queries are computed together.</summary>
    [MethodImpl(Inline)]
    private static int HeadsOf(in Attention attention, int threads)
    {
        var (queries, keyHeads) = (attention.Queries, attention.Keys.Matrices);
        var group = queries.Matrices / keyHeads;
        // A few tokens wait for memory, and the heads of a cell lie side by side in it. So each thread takes its share of them at once.
        for (var together = keyHeads / threads; together > 1; together--)
            if (keyHeads % (together * threads) == 0 && together * group * queries.Rows <= QueryBlock<V>.MaxRows)
                return together * group;
        // Where threads would have nothing to do, they divide the heads that share their keys.
        var heads = Math.Min(group, QueryBlock<V>.MaxRows);
        while (group % heads != 0 || (heads > 1 && Items(queries, heads) < threads))
            heads--;
        return heads;
    }

    [MethodImpl(Inline)]
    private static int Items(in View queries, int heads) =>
        queries.Batches * (queries.Matrices / heads) * ((queries.Rows - 1) / (QueryBlock<V>.MaxRows / heads) + 1);

    [MethodImpl(Inline)]
    private static void Allocate(in Attention attention, ref Arena arena, out QueryBlock<V> block, out CellSet seen, out CellSet joined)
    {
        block = new(attention, ref arena);
        seen = new(attention.Mask.Columns, ref arena);
        joined = new(attention.Mask.Columns, ref arena);
    }
}
