using Mesh.Bench.Distance;
using Mesh.Bench.Hosting;
using Mesh.Bench.Mix.Replay;
using Mesh.Bench.Running;

namespace Mesh.Bench.Mix;

/// <summary>The speed of a mix across a network, beside the limit of its design.</summary>
internal static class MixBench
{
    public static readonly string Help = $"""
        The token loop, its streams and the worker are the product's, with default settings apart from K. Each expert is an own machine behind a proxy.
        An expert is paced: it sleeps {Decode} ms for a decode, and {PacedExpert.RowShare} of that for each further row of a batch.
        It replays a real model: MESH_BENCH_MODEL, which must be the preset's, alone or with an adapter. The cells 'low' replay four bundled models.
        The first run records the models into artifacts/mix, which takes minutes. If a run leaves the recorded text, more is recorded and it is repeated once.
        Answers have up to {Voters.AnswerTokens} tokens at temperature {Voters.Temperature}.
        The first token of each is not counted, nor is any off the recorded text.
        Bytes are for each expert and token. They are counted at the proxy in both directions, with HTTP/2's frames and without TCP's headers.
        Agreement is the share of tokens that every voter would draw alone with the router's noise.
        The limit is 1 / (decode + round trip x (1 - agreement)). In the cell 'unequal', each wrong voter loses its own round trip.
        A share can exceed 1: drafts save decodes where a text repeats itself, and a voter of negligible weight is not awaited.
        cell: a name such as k4-60ms, low-0ms or unequal, or a part of names such as k4, low or 60ms; default all.
        --tokens N: 16 to 4096 for each cell, default {Tokens}. Targets: 0.9 of the limit at 60 ms, and at most 2,000 bytes.
        """;

    private const int Decode = 30, Tokens = 4 * (Voters.AnswerTokens - 1);

    /// <summary>Cells mostly sleep, but more of them would wait for each other's work on two cores.</summary>
    private const int CellsAtOnce = 5;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var words = arguments.Where(word => word != "--no-build").ToList();
        var tokens = Tokens;
        if (words.IndexOf("--tokens") is >= 0 and var option)
        {
            tokens = new[] { words.ElementAtOrDefault(option + 1) ?? "" }.Number(0, "--tokens", 16, 4096, Tokens);
            words.RemoveRange(option, 2);
        }
        var cells = Choose([.. AllCells()], words);
        var loader = new PacedLoader();
        await using var mesh = await RouterMesh.StartAsync(loader);
        foreach (var cell in cells)
            await cell.PrepareAsync(mesh, loader, tokens);
        await MeasureAsync(mesh, cells);
        Cell[] again = [.. cells.Where(cell => cell.HasLeftRecording)];
        foreach (var cell in again)
        {
            Progress.Say($"{cell.Name} has left the recorded text, and is repeated");
            await cell.RecordRestAsync();
        }
        await MeasureAsync(mesh, again);
        Print(cells);
        foreach (var cell in cells.Where(cell => cell.HasLeftRecording))
            Console.WriteLine($"- {cell.Name} has left the recorded text twice, so its row counts fewer tokens.");
        return 0;
    }

    private static IEnumerable<Cell> AllCells()
    {
        var (smol, specialists) = (Voters.SmolLM2(), Voters.Specialists());
        foreach (var k in (int[])[1, 2, 4, 8])
            foreach (var roundTrip in (int[])[0, 10, 60, 200])
                yield return Even($"k{k}", smol.Take(k), roundTrip);
        foreach (var roundTrip in (int[])[0, 60, 200])
            yield return Even("low", specialists, roundTrip);
        yield return new("unequal", smol.Take(4), [new(60, 30), new(0, 40), new(120, 20), new(20, 10)]);

        static Cell Even(string name, Voters voters, int roundTrip) =>
            new($"{name}-{roundTrip}ms", voters, [.. voters.All.Select(_ => new Place(roundTrip, Decode))]);
    }

    /// <exception cref="BenchException">A word names no cell.</exception>
    private static Cell[] Choose(Cell[] cells, List<string> words)
    {
        if (words.Find(word => !cells.Any(cell => Names(word, cell))) is { } unknown)
            throw new BenchException($"'{unknown}' is no cell. There are {string.Join(", ", cells.Select(cell => cell.Name))}.");
        return [.. cells.Where(cell => words.Count == 0 || words.Exists(word => Names(word, cell)))];

        static bool Names(string word, Cell cell) => cell.Name == word || cell.Name.Split('-').Contains(word);
    }

    /// <summary>The slowest begin first, so that all end at about the same time.</summary>
    private static Task MeasureAsync(RouterMesh mesh, Cell[] cells) => Parallel.ForEachAsync(
        cells.OrderByDescending(cell => (cell.Places.Length - 1) * cell.Places.Max(place => place.RoundTripMilliseconds)),
        new ParallelOptions { MaxDegreeOfParallelism = CellsAtOnce }, (cell, _) => new(cell.MeasureAsync(mesh)));

    private static void Print(Cell[] cells)
    {
        Console.WriteLine("| cell | K | round trip, ms | decode, ms | tokens | tokens/s | bytes | agreement | limit, tokens/s | share of the limit |");
        Console.WriteLine("| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |");
        var mostBytes = 0.0;
        foreach (var cell in cells)
        {
            var (tokens, rate, bytes, agreement, limit) = cell.Result();
            Console.WriteLine($"| {cell.Name} | {cell.Places.Length} | {List(cell, place => place.RoundTripMilliseconds)} "
                + $"| {List(cell, place => place.DecodeMilliseconds)} | {tokens} | {rate:0.0} | {bytes:0} "
                + $"| {agreement:0.00} | {limit:0.0} | {rate / limit:0.00} |");
            mostBytes = Math.Max(mostBytes, bytes);
            if (cell.Places.All(place => place.RoundTripMilliseconds == 60))
                Target.AtLeast($"{cell.Name}, share of the limit", 0.9, rate / limit);
        }
        Target.AtMost("bytes for each expert and token, at most", 2000, mostBytes, "0");
        Target.AtMost("mean error of a paced decode or delay, ms", 0.25, Math.Abs(Pacer.MeanError.TotalMilliseconds), "0.000");
        Target.Print();

        static string List(Cell cell, Func<Place, double> figure) => string.Join(", ", cell.Places.Select(figure).Distinct());
    }
}
