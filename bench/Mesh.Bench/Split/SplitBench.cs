using System.Net.NetworkInformation;
using System.Text.Json;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.EndToEnd.Tests.Hosts;
using Mesh.Inference.Splitting;
using Mesh.Testing;

namespace Mesh.Bench.Split;

/// <summary>What a split costs one user, and what it gains for many.</summary>
internal sealed class SplitBench(string model, long budget)
{
    public const string Help = $"""
        The mesh and one own machine each run a stage. Every server is alone on the computer. It needs Linux, root and two cores, and takes about half an hour.
        model: a GGUF file or a shape of `peer`, default llama-8b. MB: the budget of each side, default 3500. parts, default all:
          loopback  one user, with all cores. It needs llama-server, and in {RpcVariable} the command that starts llama.cpp's rpc-server or bench/rpc-server.
          cores     each stage has a core and a network namespace, against the whole model on one core.
          delay     a round trip of 20 ms, with MESH_BENCH_MODEL: a model with random weights rewrites no text.
        """;

    private const string RpcVariable = "MESH_PEER_RPC";
    private const int Tokens = 24, Rounds = 3, Users = 8, PromptWords = 1960, RoundTrip = 20;

    /// <summary>Of IPv4 and TCP with timestamps.</summary>
    private const int PacketHeaderBytes = 52;

    private readonly Results _results = new("part");
    private readonly SplitModel _shape = SplitModel.Open(model);

    public static async Task<int> RunAsync(string[] arguments)
    {
        if (HomeNetwork.Missing is { } missing)
            throw new BenchException(missing);
        var bench = new SplitBench(await FullSize.ModelAsync(arguments.FirstOrDefault("llama-8b")), arguments.Number(1, "MB", 1, 1 << 20, 3500) * 1_000_000L);
        var parts = new Dictionary<string, Func<Task>> { ["loopback"] = bench.LoopbackAsync, ["cores"] = bench.CoresAsync, ["delay"] = bench.DelayAsync };
        if (arguments.Skip(2).Except(parts.Keys).FirstOrDefault() is { } unknown)
            throw new BenchException($"'{unknown}' is not a part. The parts are {string.Join(", ", parts.Keys)}.");
        await Server.BuildAsync();
        foreach (var part in arguments.Length > 2 ? arguments[2..] : [.. parts.Keys])
            await parts[bench._results.Section = part]();
        return bench._results.Print();
    }

    /// <summary>Tokens a second of all users, as the median of the rounds. The prompts are cached by then.</summary>
    private static async Task<double> SpeedAsync(Server server, int users = 1, int tokens = Tokens, string text = "Tell story", bool drafts = false)
    {
        var speeds = new List<double>();
        for (var round = 0; round <= Rounds; round++)
        {
            var seconds = await Task.WhenAll(Enumerable.Range(0, users).Select(user => server.AskAsync($"{text} {user}", round == 0 ? 8 : tokens, drafts: drafts)));
            speeds.Add(users * tokens / seconds.Max());
        }
        return speeds[1..].Median();
    }

    private static async Task<double> ReadingAsync(Server server)
    {
        var text = string.Join(' ', new Random(1).GetItems(["river", "stone", "light", "bird", "road"], PromptWords));
        var (seconds, computed) = await server.AskAsync<string>([("user", text)], 1, drafts: false);
        return computed / seconds;
    }

    private async Task LoopbackAsync()
    {
        var rpcCommand = Environment.GetEnvironmentVariable(RpcVariable)?.Split(' ') ?? throw new BenchException($"Set {RpcVariable} to the command that starts rpc-server.");
        var whole = await AloneAsync("whole in the mesh", Server.Mesh);
        double split;
        await using (var mesh = await SplitMesh.StartAsync(model, budget, home: null))
        {
            _results.Add("from `mesh join` to the first token, s", mesh.JoinSeconds);
            await Task.Delay(Server.Settling);
            split = _results.Add("split in the mesh, tokens/s", await SpeedAsync(mesh.Server), "0.00");
        }
        await AloneAsync("whole in llama-server", Peer);
        await using var remote = new Server(port => [.. rpcCommand, "-p", $"{port}"], "");
        var address = remote.Client.BaseAddress!;
        await Eventually.HoldsAsync(() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(end => end.Port == address.Port), "rpc-server listens");
        var rpc = await AloneAsync("split in llama-server by RPC", port => [.. Peer(port)[..^2], "--rpc", address.Authority, "-ngl", $"{_shape.Layers / 2}"]);
        Target.AtLeast("one user, against the whole model", 0.9, split / whole);
        Target.AtLeast("one user, against RPC", 1, split / rpc);

        string[] Peer(int port) => PeerServer.CommandOf(PeerServer.Command, model, port, gpu: false);

        async Task<double> AloneAsync(string name, Func<int, string[]> command)
        {
            await using var server = await SwitchBench.StartAsync(command, model);
            return _results.Add($"{name}, tokens/s", await SpeedAsync(server), "0.00");
        }
    }

    private async Task CoresAsync()
    {
        (double Users, double Prompt) whole;
        await using (var server = await SwitchBench.StartAsync(port => [.. SplitMesh.OnCore(0), .. Server.Mesh(port)], model))
            whole = await MeasureAsync("whole on one core", server);
        using var home = new HomeNetwork();
        await home.MakeAsync();
        await using var mesh = await SplitMesh.StartAsync(model, budget, home);
        var split = await MeasureAsync("split", mesh.Server);
        _results.Add("private memory of the mesh, MB", mesh.Megabytes.Mesh);
        _results.Add("private memory of the machine, MB", mesh.Megabytes.Machine);
        _results.Check("the machine has no open port", await home.OpenPortsAsync() is "", "ss -lntu");
        Target.AtLeast($"{Users} users, against the whole model on one core", 1.6, split.Users / whole.Users);
        Target.AtLeast("a long prompt, against the whole model on one core", 1.6, split.Prompt / whole.Prompt);

        await mesh.Server.AskAsync("Count", 1, drafts: false);
        var before = Traffic();
        await mesh.Server.AskAsync("Count", Tokens, drafts: false);
        var after = Traffic();
        _results.Add("bytes to the machine for a token, with its lease", (after.Sent - before.Sent) / Tokens);
        Target.AtMost("bytes of a token", 2 * _shape.Width + 200, _results.Add("bytes from the machine for a token, with TLS", (after.Received - before.Received) / Tokens), "0");
        home.Line.Delay = TimeSpan.FromMilliseconds(RoundTrip / 2);
        await mesh.Server.AskAsync("Count", 2 * Tokens, drafts: false);
        var links = (await mesh.StagesAsync()).Sum(stage => stage.GetProperty("link_milliseconds").GetDouble());
        _results.Add($"a token's ms in links, at a round trip of {RoundTrip} ms", links, "0.0");

        async Task<(double Users, double Prompt)> MeasureAsync(string name, Server server) => (
            _results.Add($"{name}, {Users} users, tokens/s", await SpeedAsync(server, Users, tokens: 16), "0.00"),
            _results.Add($"{name}, a prompt of 2,000 tokens, tokens/s", await ReadingAsync(server), "0.00"));

        (double Sent, double Received) Traffic()
        {
            var line = NetworkInterface.GetAllNetworkInterfaces().First(device => device.GetIPProperties().UnicastAddresses.Any(own => $"{own.Address}" == home.Gateway));
            var count = line.GetIPStatistics();
            return (count.BytesSent - PacketHeaderBytes * count.UnicastPacketsSent, count.BytesReceived - PacketHeaderBytes * count.UnicastPacketsReceived);
        }
    }

    private async Task DelayAsync()
    {
        var catalogue = Path.Combine(Directory.CreateDirectory(FullSize.Folder).FullName, "split.json");
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts = new[] { new { path = Models.Larger, split = true } } }));
        using var home = new HomeNetwork();
        await home.MakeAsync();
        await using var mesh = await SplitMesh.StartAsync(catalogue, budget, home);
        await Task.Delay(Server.Settling);
        foreach (var (name, drafts, target) in new[] { ("without drafts", false, 2), ("with drafts", true, 1) })
        {
            var times = new List<double>();
            foreach (var delay in new[] { 0, RoundTrip })
            {
                home.Line.Delay = TimeSpan.FromMilliseconds(delay / 2);
                var speed = await SpeedAsync(mesh.Server, tokens: 128, text: UserRound.TextPrompt(0), drafts: drafts);
                times.Add(_results.Add($"rewriting {name}, a round trip of {delay} ms, ms a token", 1000 / speed, "0.0"));
            }
            Target.AtMost($"round trips of a token {name}", target, (times[1] - times[0]) / RoundTrip);
        }
    }
}
