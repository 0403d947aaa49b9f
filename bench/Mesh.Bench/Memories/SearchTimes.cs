using System.Diagnostics;
using Mesh.Bench.Running;
using Mesh.Memory;
using Mesh.Memory.Vectors;

namespace Mesh.Bench.Memories;

/// <summary>The index alone, in its worst case: all memories are of one owner and one template.</summary>
internal static class SearchTimes
{
    public const int Count = 100_000;

    public static (string Question, string Correction) MemoryOf(int i) =>
        ($"Which port does the {NameOf(i)} service listen on?", $"The {NameOf(i)} service listens on port {i}.");

    public static string Reworded(int i) => $"What's the port number for {NameOf(i)}?";

    public static async Task MeasureAsync(Results results)
    {
        var (index, bytes, clock, replaced) = (new MemoryIndex(), GC.GetTotalMemory(true), Stopwatch.StartNew(), 0);
        for (var i = 0; i < Count; i++)
        {
            var (question, correction) = MemoryOf(i);
            replaced += index.Replaces("own", question, correction).Count;
            index.Add("own", $"{i}", question, correction);
        }
        results.Add("checking and adding all, s", clock.Elapsed.TotalSeconds, "0.0");
        results.Add("index and texts, MB", (GC.GetTotalMemory(true) - bytes) / 1e6);
        results.Check("none replaces another", replaced == 0, $"{replaced} replaced");
        await TimeAsync("the same question", i => MemoryOf(i).Question, isKnown: true);
        await TimeAsync("a rewording", Reworded, isKnown: true);
        await TimeAsync("another subject", i => MemoryOf(Count + i).Question, isKnown: false);
        await TimeAsync("an unrelated question", _ => "Name the capital of Italy.", isKnown: false);

        async Task TimeAsync(string what, Func<int, string> question, bool isKnown)
        {
            var (times, wrong) = (new List<double>(), 0);
            for (var i = 0; i < Count; i += 100)
            {
                clock.Restart();
                var hits = await index.FindAsync(["own"], question(i), default);
                times.Add(clock.Elapsed.TotalMilliseconds);
                wrong += hits.Select(hit => hit.Id).SequenceEqual(isKnown ? [$"{i}"] : []) ? 0 : 1;
            }
            Target.AtMost($"{what}, ms", 10, results.Add($"{what}, ms, median", times.Median(), "0.00"));
            results.Add($"{what}, ms, 99th percentile", times.Order().ElementAt(times.Count * 99 / 100), "0.00");
            results.Check($"{what} has the right result", wrong == 0, $"{wrong} of {times.Count} wrong");
        }
    }

    /// <summary>With made-up vectors as wide as EmbeddingGemma's, so that the model's own time is left out.</summary>
    public static async Task MeasureVectorsAsync(Results results)
    {
        const int Memories = 10_000, Width = 768;
        var (read, times) = (0, new List<double>());
        var model = new VectorModel("made up", (texts, _) => Task.FromResult<IReadOnlyList<float[]>?>([.. texts.Select(_ => Next())]));
        var index = new MemoryIndex(new(() => [model], TimeProvider.System));
        for (var i = 0; i < Memories; i++)
            index.Add("own", $"{i}", MemoryOf(i).Question, MemoryOf(i).Correction);
        for (var hasMore = true; hasMore;)
            hasMore = await index.EmbedSomeAsync(default);
        results.Section = "10,000 with vectors";
        results.Check("all are embedded", read >= Memories, $"{read} texts");
        for (var i = 0; i < Memories; i += 10)
        {
            var clock = Stopwatch.StartNew();
            await index.FindAsync(["own"], Reworded(i), default);
            times.Add(clock.Elapsed.TotalMilliseconds);
        }
        Target.AtMost("a rewording with vectors, ms", 20, results.Add("a rewording, ms, median", times.Median(), "0.00"));

        // The first two of every three are the same, which passes the calibration.
        float[] Next()
        {
            var random = new Random(read++ * 2 / 3);
            return [.. Enumerable.Range(0, Width).Select(_ => random.NextSingle() - 0.5f)];
        }
    }

    /// <summary>Of letters, because numbers are easier to tell apart.</summary>
    private static string NameOf(int i) => $"{string.Concat($"{i:000000}".Select(digit => (char)('k' + digit - '0')))}a";
}
