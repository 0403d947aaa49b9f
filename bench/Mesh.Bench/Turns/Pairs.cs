using Mesh.Bench.Running;

namespace Mesh.Bench.Turns;

/// <summary>A shared machine drifts by a third within minutes, so only neighbouring requests can be compared.</summary>
internal static class Pairs
{
    /// <summary>Measures both sides so many times. They take turns at going first.</summary>
    /// <param name="measure">Gets a side and the number of the pair.</param>
    public static async Task<(T Mesh, T Peer)[]> RunAsync<TSide, T>(
        string name, int count, TSide mesh, TSide peer, Func<TSide, int, Task<T>> measure)
    {
        var pairs = new (T, T)[count];
        for (var pair = 0; pair < count; pair++)
        {
            Progress.Say($"{name}: pair {pair + 1} of {count}");
            var isMeshFirst = pair % 2 == 0;
            var (first, second) = (await measure(isMeshFirst ? mesh : peer, pair), await measure(isMeshFirst ? peer : mesh, pair));
            pairs[pair] = isMeshFirst ? (first, second) : (second, first);
        }
        return pairs;
    }

    public static (double Mesh, double Peer) Medians<T>(this (T Mesh, T Peer)[] pairs, Func<T, double> figure) =>
        (Middle([.. pairs.Select(pair => figure(pair.Mesh))]), Middle([.. pairs.Select(pair => figure(pair.Peer))]));

    public static void PrintHead(string title, params string[] more)
    {
        string[] columns = [title, "pairs", "mesh", "llama-server", "ratio", "lowest", "highest", .. more];
        Console.WriteLine($"| {string.Join(" | ", columns)} |\n| --- |{string.Concat(columns.Skip(1).Select(_ => " ---: |"))}");
    }

    /// <param name="cost">A time or a size, of which less is better.</param>
    public static void Print<T>(this (T Mesh, T Peer)[] pairs, string name, Func<T, double> cost, params double?[] more)
    {
        double[] ratios = [.. pairs.Select(pair => cost(pair.Peer) / cost(pair.Mesh))];
        var (ours, theirs) = pairs.Medians(cost);
        Console.WriteLine($"| {name} | {pairs.Length} | {Text(ours)} | {Text(theirs)} | {Middle(ratios):0.00} | {ratios.Min():0.00} "
            + $"| {ratios.Max():0.00} |{string.Concat(more.Select(figure => $" {Text(figure ?? double.NaN)} |"))}");
    }

    /// <summary>Of an even count, the mean of the two middle values. The upper one would flatter the mesh.</summary>
    private static double Middle(double[] values) => (values.Median() - values.Select(value => -value).Median()) / 2;

    private static string Text(double figure) => double.IsNaN(figure) ? "" : figure.ToString(figure < 10 ? "0.00" : figure < 100 ? "0.0" : "0");
}
