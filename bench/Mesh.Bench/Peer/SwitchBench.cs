using System.Text.Json;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>Two models of different families: what it costs to take turns, and what the second costs the first while both are loaded.</summary>
internal static class SwitchBench
{
    public const string Help = """
        With memory for one of the two, the mesh unloads one model and loads the other; llama-server is started anew.
        Both are timed to the first token, with the file in the page cache.
        With memory for both, the first model writes 32 tokens while the second is loaded, and while it is not. Figures are medians of the rounds, with the lowest and highest.
        It needs llama-server, as `peer` does.
        rounds: 1 to 50, default 5. first, second: GGUF files, or sizes as for `peer`; default llama-1b and qwen-4b.
        """;

    private const int Tokens = 32;
    private static readonly string[] Names = ["first", "second"];

    public static async Task<int> RunAsync(string[] arguments)
    {
        var rounds = arguments.Number(0, "rounds", 1, 50, 5);
        string[] models =
            [await FullSize.ModelAsync(arguments.ElementAtOrDefault(1) ?? "llama-1b"), await FullSize.ModelAsync(arguments.ElementAtOrDefault(2) ?? "qwen-4b")];
        await PeerServer.CheckAsync(PeerServer.Command);
        await Server.BuildAsync();
        var catalogue = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid():N}.json");
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = Names.Zip(models, (name, path) => new { name, path }) }));
        try
        {
            var (beside, alone, bytes) = await SideBySideAsync(catalogue, rounds);
            var (ours, theirs) = (await SwitchAsync(catalogue, rounds, bytes.Max() + bytes.Min() / 2), await StartPeerAsync(models, rounds));
            Console.WriteLine($"| {rounds} rounds | mesh | compared with | ratio | target |\n| --- | --- | --- | --- | --- |");
            foreach (var (i, model) in models.Index())
                Print($"switch to {Path.GetFileName(model)}, s; llama-server's start", [.. ours[i]], [.. theirs[i]], "at most 1.2", ratio => ratio <= 1.2);
            Print($"{Path.GetFileName(models[0])} beside the other, tokens/s; alone", [.. beside], [.. alone], "at least 0.95", ratio => ratio >= 0.95);
            return 0;
        }
        finally
        {
            File.Delete(catalogue);
        }
    }

    /// <returns>Tokens per second of the first model, and the bytes that each takes.</returns>
    private static async Task<(List<double> Beside, List<double> Alone, long[] Bytes)> SideBySideAsync(string catalogue, int rounds)
    {
        await using var mesh = await StartAsync(Server.Mesh, catalogue);
        var (beside, alone) = (new List<double>(), new List<double>());
        await mesh.AskAsync("Warm up.", Tokens);
        for (var round = 1; round <= rounds; round++)
            foreach (var (speeds, keepAlive, loaded) in new[] { (beside, -1, 2), (alone, 0, 1) })
            {
                Progress.Say($"side by side: round {round} of {rounds}, {loaded} loaded");
                await mesh.AskAsync("Hi", 1, model: Names[1], keepAlive: keepAlive);
                // Until an unload is over.
                await Task.Delay(TimeSpan.FromSeconds(3));
                if (await mesh.ReadyExpertsAsync() != loaded)
                    throw new BenchException("The two models do not fit into memory together, or are one family.");
                speeds.Add(Tokens / await mesh.AskAsync($"Tell story {round}.{loaded}.", Tokens, model: Names[0]));
            }
        return (beside, alone, await mesh.MemoryBytesAsync());
    }

    /// <returns>Seconds, for each model.</returns>
    private static async Task<List<double>[]> SwitchAsync(string catalogue, int rounds, long budget)
    {
        await using var mesh = await StartAsync(port => [.. Server.Mesh(port), $"--Mesh:Worker:MemoryBudget={budget}"], catalogue);
        List<double>[] seconds = [[], []];
        for (var turn = 1; turn <= 2 * rounds; turn++)
        {
            Progress.Say($"mesh: switch {turn} of {2 * rounds}");
            seconds[turn % 2].Add(await mesh.AskAsync("Hi", 1, model: Names[turn % 2]));
            if (await mesh.ReadyExpertsAsync() != 1)
                throw new BenchException("Both models stayed loaded.");
        }
        return seconds;
    }

    /// <returns>Seconds, for each model.</returns>
    private static async Task<List<double>[]> StartPeerAsync(string[] models, int rounds)
    {
        List<double>[] seconds = [[], []];
        for (var turn = 1; turn <= 2 * rounds; turn++)
        {
            Progress.Say($"llama-server: start {turn} of {2 * rounds}");
            await using var peer = new Server(port => PeerServer.CommandOf(PeerServer.Command, models[turn % 2], port, gpu: false), "");
            seconds[turn % 2].Add(await peer.FirstAnswerAsync());
        }
        return seconds;
    }

    internal static async Task<Server> StartAsync(Func<int, string[]> command, string catalogue)
    {
        var mesh = new Server(command, catalogue);
        try
        {
            await mesh.FirstAnswerAsync();
            await Task.Delay(Server.Settling);
            return mesh;
        }
        catch
        {
            await mesh.DisposeAsync();
            throw;
        }
    }

    internal static void Print(string figure, double[] ours, double[] other, string target, Func<double, bool> isMet)
    {
        var ratio = ours.Median() / other.Median();
        Console.WriteLine($"| {figure} | {Spread(ours)} | {Spread(other)} | {ratio:0.00} | {target}: {(isMet(ratio) ? "met" : "missed")} |");
    }

    private static string Spread(double[] values)
    {
        var format = values.Median() < 50 ? "0.0" : "0";
        return values.Median().ToString(format) + (values.Length > 1 ? $" ({values.Min().ToString(format)} to {values.Max().ToString(format)})" : "");
    }
}
