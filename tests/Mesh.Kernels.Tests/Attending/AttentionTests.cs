using Mesh.Kernels.Attending;

namespace Mesh.Kernels.Tests.Attending;

public sealed unsafe class AttentionTests
{
    [KernelFact]
    public void Any_heads_masks_and_sinks_give_the_exact_attention_at_every_width() => CheckShapes(seeds: 60);

    [KernelFact, Trait("Suite", "Full"), Trait("Category", "Seeds")]
    public void So_do_many_more_seeds() => CheckShapes(seeds: 2000);

    [KernelFact]
    public void A_token_of_a_causal_batch_gets_the_same_bits_alone_and_on_any_threads() => Team.WithEach(team =>
    {
        using var memory = new GuardedMemory();
        var attention = Draw(memory, new(1), (64, 64), keyHeads: 2, group: 4, tokens: 40, cells: 300, streams: 1, (token, cell) => cell <= 240 + token);
        var together = Run(team, attention, threads: 1);

        for (var token = 0; token < 40; token += 3)
        {
            var alone = attention;
            alone.Queries.Data = attention.Queries.Row(token);
            alone.Mask.Data = attention.Mask.Row(token);
            alone.Queries.Rows = alone.Outputs.Matrices = 1;
            Assert.Equal(together[(token * 8 * 64)..((token + 1) * 8 * 64)], Run(team, alone, threads: 1 + token % 8));
        }
    });

    [KernelFact]
    public void What_a_hidden_cell_holds_changes_nothing() => Team.WithEach(team =>
    {
        using var memory = new GuardedMemory();
        var attention = Draw(memory, new(1), (32, 32), keyHeads: 1, group: 2, tokens: 2, cells: 200, streams: 1, (token, cell) => token == 1 || cell != 7);
        var before = Run(team, attention, threads: 1);

        new Span<Half>(attention.Keys.Row(7), 32).Fill(Half.NaN);
        new Span<Half>(attention.Values.Row(7), 32).Fill(Half.PositiveInfinity);

        Assert.Equal(before[..64], Run(team, attention, threads: 1)[..64]);
    });

    private static void CheckShapes(int seeds)
    {
        for (var seed = 0; seed < seeds; seed++)
        {
            var random = new Random(seed);
            var lengths = random.GetItems<(int, int)>([(32, 32), (64, 64), (96, 96), (128, 128), (192, 128), (256, 256), (576, 512)], 1)[0];
            var (tokens, cells) = (random.Next(1, lengths.Item1 > 128 ? 4 : 40), random.Next(1, 400));
            Func<int, int, bool> sees = (seed % 5) switch
            {
                0 => (token, cell) => cell <= cells - tokens + token,
                1 => (token, cell) => cell <= cells - tokens + token && cell > cells - tokens + token - 50,
                2 => (token, cell) => cell < cells / 3 || cell % tokens == token,
                3 => (token, cell) => cell * 3 / cells == token * 3 / tokens,
                _ => (_, _) => random.Next(10) > 0,
            };
            using var memory = new GuardedMemory();
            var group = seed % 59 == 58 ? 130 : random.GetItems([1, 2, 3, 4, 7], 1)[0];
            var keyHeads = tokens < 8 && group <= 7 ? random.GetItems([1, 2, 4, 6], 1)[0] : random.Next(1, 3);
            var attention = Draw(memory, random, lengths, keyHeads, group, group > 7 ? 2 : tokens, cells, random.Next(1, 3), sees);
            if (seed % 3 == 0)
                PickCells(ref attention, memory, random);
            var exact = Exact(attention);
            Team.WithEach(team => Assert.Equal(exact, Run(team, attention, random.Next(1, 6)), (a, b) => Math.Abs(a - b) < 2e-5));
        }
    }

    /// <summary>As in a cache, the heads of a cell lie side by side.</summary>
    private static Attention Draw(
        GuardedMemory memory, Random random, (int Key, int Value) length, int keyHeads, int group, int tokens, int cells, int streams,
        Func<int, int, bool> sees)
    {
        var (heads, bias) = (keyHeads * group, random.Next(2));
        Half[] mask = [.. from stream in Enumerable.Range(0, streams)
                          from token in Enumerable.Range(0, tokens)
                          from cell in Enumerable.Range(0, cells)
                          select sees(token, cell) ? (Half)(bias * random.NextDouble()) : Half.NegativeInfinity];
        return new()
        {
            Queries = Views.Dense(Floats(length.Key * tokens * heads * streams), length.Key, 4 * length.Key, tokens, heads, streams),
            Keys = Cache(length.Key),
            Values = Cache(length.Value),
            Mask = Views.Dense(memory.Copy<Half>(mask), cells, 2 * cells, tokens, 1, streams),
            Outputs = Views.Dense(Floats(length.Value * tokens * heads * streams), length.Value, 4 * length.Value, heads, tokens, streams),
            Sinks = random.Next(3) == 0 ? Floats(heads) : null,
            Scale = (1 + 20 * random.NextSingle()) / MathF.Sqrt(length.Key),
        };

        float* Floats(int count) => memory.Copy<float>([.. Enumerable.Range(0, count).Select(_ => random.NextSingle() * 2 - 1)]);

        Work.View Cache(int columns)
        {
            var data = memory.Copy<Half>([.. Enumerable.Range(0, columns * keyHeads * cells * streams).Select(_ => (Half)(random.NextDouble() * 2 - 1))]);
            return Views.Dense(data, columns, 2 * columns, cells, keyHeads, streams) with { RowStride = 2 * columns * keyHeads, MatrixStride = 2 * columns };
        }
    }

    /// <summary>All streams then share the first one's cache, each with cells in an order of its own.</summary>
    private static void PickCells(ref Attention attention, GuardedMemory memory, Random random)
    {
        var (cells, streams) = (attention.Keys.Rows, attention.Keys.Batches);
        var picked = memory.Copy<int>([.. Enumerable.Range(0, cells * streams).Select(_ => random.Next(cells))]);
        attention.Cells = Views.Dense(picked, cells, 4 * cells, streams);
        attention.Keys.Batches = attention.Values.Batches = 1;
    }

    private static float[] Run(Team team, Attention attention, int threads)
    {
        var view = attention.Outputs;
        var outputs = new Span<float>(view.Data, view.Columns * view.Rows * view.Matrices * view.Batches);
        outputs.Fill(float.NaN);
        team.Run(attention, threads);
        return outputs.ToArray();
    }

    private static float[] Exact(Attention attention) =>
    [
        .. from stream in Enumerable.Range(0, attention.Queries.Batches)
           from token in Enumerable.Range(0, attention.Queries.Rows)
           from head in Enumerable.Range(0, attention.Queries.Matrices)
           from output in Exact(attention, stream, token, head)
           select (float)output,
    ];

    private static IEnumerable<double> Exact(Attention attention, int stream, int token, int head)
    {
        var (keyHead, outputs) = (head / (attention.Queries.Matrices / attention.Keys.Matrices), new double[attention.Values.Columns]);
        var sum = attention.Sinks is null ? 0 : Math.Exp(attention.Sinks[head]);
        for (var place = 0; place < attention.Mask.Columns; place++)
        {
            var (cell, batch) = attention.Cells.Data is null ? (place, stream) : (((int*)attention.Cells.Row(stream))[place], 0);
            var score = 0.0;
            for (var column = 0; column < attention.Keys.Columns; column++)
                score += ((float*)attention.Queries.Row(token, head, stream))[column] * (double)((Half*)attention.Keys.Row(cell, keyHead, batch))[column];
            var weight = Math.Exp(score * attention.Scale + (double)((Half*)attention.Mask.Row(token, 0, stream))[place]);
            sum += weight;
            for (var column = 0; column < outputs.Length; column++)
                outputs[column] += weight * (double)((Half*)attention.Values.Row(cell, keyHead, batch))[column];
        }
        return outputs.Select(output => sum == 0 ? 0 : output / sum);
    }
}
