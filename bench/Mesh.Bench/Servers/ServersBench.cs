using System.Diagnostics;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;

namespace Mesh.Bench.Servers;

/// <summary>What it costs to ask another server through the mesh.</summary>
/// <param name="tokens">Of an answer whose speed is measured.</param>
internal sealed class ServersBench(ServerSetup setup, Results results, int rounds, int tokens)
{
    public const string Help = """
        Starts llama-server, Ollama, 'mesh serve' and 'mesh join' with their default settings. Each server is asked directly and through the mesh in turns.
        Figures are medians, and a ratio or difference is the median over the pairs. Needs Linux, two cores, ollama on the PATH, and llama-server there or in MESH_PEER.
        The first token is measured in three cases. 'Cold' is the mesh's first request to that server, so it is one sample; the server has the prompt in its cache.
        small    MESH_BENCH_MODEL. Targets: 0.98 of the speed, the first token at most 10 ms later, and 0.95 of the sum of two servers on a core each.
        large    the same with random weights in the shape of Llama 3.2 1B.
        pairing  from 'mesh join ADDRESS' over 'mesh pair' to the first token at the machine's door, in a network namespace; at most 3 rounds. Target: 15 s.
        rounds: 1 to 50, default 8. part: default all.
        """;

    /// <summary>A first token is quick and noisy, so a round has several.</summary>
    private const int FirstTokensPerRound = 4;

    private static readonly string[] Parts = ["small", "large", "pairing"];

    private int _prompts = 100;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var (rounds, parts) = (arguments.Number(0, "rounds", 1, 50, 8), arguments.Length > 1 ? arguments[1..] : Parts);
        if (parts.Except(Parts).FirstOrDefault() is { } unknown)
            throw new BenchException($"'{unknown}' is not a part. Use {string.Join(", ", Parts)}.");
        if (!OperatingSystem.IsLinux() || Environment.ProcessorCount < 2)
            throw new BenchException("This benchmark needs Linux and two cores.");
        var results = new Results("case");
        foreach (var part in parts)
            await (part switch
            {
                "small" => MeasureAsync(Models.Larger, results, rounds, tokens: 96),
                "large" => MeasureAsync(await FullSize.MakeAsync("llama-1b"), results, rounds, tokens: 24),
                _ => PairingTime.MeasureAsync(results, Math.Min(rounds, 3)),
            });
        return results.Print();
    }

    private static async Task MeasureAsync(string model, Results results, int rounds, int tokens)
    {
        var name = Path.GetFileNameWithoutExtension(model);
        Progress.Say($"starting the servers and a mesh for {name}");
        await using var setup = new ServerSetup();
        await setup.StartAsync(model);
        var bench = new ServersBench(setup, results, rounds, tokens);
        foreach (var (title, server) in setup.Singles)
        {
            results.Section = $"{name}, {title}";
            await bench.OneServerAsync(server);
        }
        results.Section = $"{name}, two llama-servers";
        await bench.TwoServersAsync();
    }

    /// <summary>Each side goes first in every other pair.</summary>
    private static async Task<List<(double Direct, double Mesh)>> InTurnsAsync(int count, Func<bool, Task<double>> throughMesh)
    {
        var pairs = new List<(double, double)>();
        for (var i = 0; i < count; i++)
        {
            var meshFirst = i % 2 == 1;
            var (first, second) = (await throughMesh(meshFirst), await throughMesh(!meshFirst));
            pairs.Add(meshFirst ? (second, first) : (first, second));
        }
        return pairs;
    }

    private async Task OneServerAsync(ModelClient server)
    {
        await server.AskAsync(0, tokens: 2);
        await FirstTokenAsync("cold", 1, () => 0);
        Speed(await InTurnsAsync(rounds, async isMesh => (await Way(server, isMesh).AskAsync(0, tokens)).TokensPerSecond), target: 0.98);
        await FirstTokenAsync("cached prompt", rounds * FirstTokensPerRound, () => 0);
        await FirstTokenAsync("new prompt", rounds * FirstTokensPerRound / 2, () => _prompts++);

        async Task FirstTokenAsync(string kind, int count, Func<int> prompt)
        {
            var pairs = await InTurnsAsync(count, async isMesh => (await Way(server, isMesh).AskAsync(prompt(), tokens: 2)).First.TotalMilliseconds);
            var delay = Report($"first token, {kind}, ms", pairs, "later by", (direct, mesh) => mesh - direct, "0.0");
            Target.AtMost($"{results.Section}: delay of the first token, {kind}, ms", 10, delay, "0.0");
        }
    }

    /// <summary>Two clients ask at the same time, twice each. Directly, each has a server to itself.</summary>
    private async Task TwoServersAsync()
    {
        await Task.WhenAll(setup.Pinned.Select(server => server.AskAsync(0, tokens: 2)));
        Speed(await InTurnsAsync(rounds, async isMesh => (await Task.WhenAll(setup.Pinned.Select(server => ClientAsync(Way(server, isMesh))))).Sum()), target: 0.95);

        async Task<double> ClientAsync(ModelClient client)
        {
            var clock = Stopwatch.StartNew();
            return ((await client.AskAsync(0, tokens / 2)).Tokens + (await client.AskAsync(0, tokens / 2)).Tokens) / clock.Elapsed.TotalSeconds;
        }
    }

    private ModelClient Way(ModelClient server, bool isMesh) => isMesh ? server with { Http = setup.Router } : server;

    private void Speed(List<(double Direct, double Mesh)> pairs, double target) =>
        Target.AtLeast($"{results.Section}: share of the speed", target, Report("tokens/s", pairs, "ratio", (direct, mesh) => mesh / direct, "0.000"), "0.000");

    private double Report(string what, List<(double Direct, double Mesh)> pairs, string comparison, Func<double, double, double> compare, string format)
    {
        results.Add($"{what}: directly", pairs.Select(pair => pair.Direct).Median(), "0.0");
        results.Add($"{what}: through the mesh", pairs.Select(pair => pair.Mesh).Median(), "0.0");
        return results.Add($"{what}: {comparison}", pairs.Select(pair => compare(pair.Direct, pair.Mesh)).Median(), format);
    }
}
