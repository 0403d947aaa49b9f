using System.Diagnostics;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Bench.Split;
using Mesh.Contracts.Records;
using Mesh.Testing;

namespace Mesh.Bench.SelfWork;

/// <summary>Plants a cause of waiting, lets the agent cure it, and sends the same traffic again.</summary>
internal sealed class AgentBench(string model, string folder)
{
    public const string Help = """
        Each part starts `mesh serve`, sends traffic, approves the agent's proposal, and repeats the traffic. Times are the client's.
        model: a GGUF file or a shape of `peer`, default llama-1b. It needs Linux and two cores. parts, default all:
          eviction   two models in turns, with memory for one, beside an idle own machine.
          keepalive  a model that is unloaded after each answer.
          mix        three copies of one model as `mesh`.
          queue      eight users at once beside an idle own machine. Each side has one core.
        """;

    private const int Requests = 8, Tokens = 16;
    private readonly Results _results = new("cause");

    /// <summary>Each question is new, so that the second round finds no more in the cache than the first.</summary>
    private int _question = 100;

    public static async Task<int> RunAsync(string[] arguments)
    {
        var folder = Directory.CreateTempSubdirectory("mesh-bench-");
        try
        {
            var bench = new AgentBench(await FullSize.ModelAsync(arguments.FirstOrDefault("llama-1b")), folder.FullName);
            var parts = new Dictionary<string, Func<Task>>
            {
                ["eviction"] = bench.EvictionAsync,
                ["keepalive"] = bench.KeepAliveAsync,
                ["mix"] = bench.MixAsync,
                ["queue"] = bench.QueueAsync,
            };
            if (arguments.Skip(1).Except(parts.Keys).FirstOrDefault() is { } unknown)
                throw new BenchException($"'{unknown}' is not a part. The parts are {string.Join(", ", parts.Keys)}.");
            await Server.BuildAsync();
            foreach (var part in arguments.Length > 1 ? arguments[1..] : [.. parts.Keys])
                await parts[bench._results.Section = part]();
            return bench._results.Print();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task EvictionAsync()
    {
        var copy = new FileInfo(model).CopyTo(Path.Combine(folder, "copy.gguf")).FullName;
        long bytes;
        await using (var probe = await StartAsync([new { path = model }], []))
            bytes = (await probe.MemoryBytesAsync())[0];
        await using var mesh = await StartAsync(
            [new { name = "chat", path = model }, new { name = "mail", path = copy }], ["env", $"Mesh__Worker__MemoryBudget={bytes * 3 / 2}"]);
        await using var laptop = await JoinAsync(mesh, []);
        await CureAsync(mesh, CauseKind.Eviction, () => InTurnAsync(mesh, "chat", "mail"));
    }

    private async Task KeepAliveAsync()
    {
        await using var mesh = await StartAsync([new { name = "chat", path = model, keep_alive = 0 }], []);
        await CureAsync(mesh, CauseKind.KeepAlive, () => InTurnAsync(mesh, "chat"));
    }

    private async Task MixAsync()
    {
        await using var mesh = await StartAsync([.. Enumerable.Range(1, 3).Select(i => new { name = $"copy-{i}", path = model })], []);
        await CureAsync(mesh, CauseKind.UselessMix, () => InTurnAsync(mesh, "mesh"));
    }

    private async Task QueueAsync()
    {
        await using var mesh = await StartAsync([new { name = "chat", path = model }], SplitMesh.OnCore(0));
        await using var laptop = await JoinAsync(mesh, SplitMesh.OnCore(1));
        await CureAsync(mesh, CauseKind.Queue,
            async () => (await Task.WhenAll(Enumerable.Range(0, Requests).Select(_ => AskAsync(mesh, "chat")))).Average());
    }

    /// <param name="traffic">Returns the mean seconds of its requests.</param>
    private async Task CureAsync(Server mesh, CauseKind kind, Func<Task<double>> traffic)
    {
        var before = _results.Add("a request before, s", await traffic(), "0.00");
        var cause = (await mesh.Client.GetFromJsonAsync("/mesh/why", RecordJson.Default.WaitReport))!.Causes.ElementAtOrDefault(0);
        _results.Check(
            "the cause comes first, with a change", cause?.Kind == kind && cause.Cure.Change is not null, cause?.Cure.Text ?? "no cause");
        if (cause?.Cure.Change is not { Replay: var replay })
            return;
        var proposal = Regex.Match(await RunAsync(mesh, "selfprompt", "run"), "mesh show ([0-9a-f]+)").Groups[1].Value;
        await RunAsync(mesh, "approve", proposal, "--yes");
        await RunAsync(mesh, "show", proposal, "--wait");
        string? outcome = null;
        for (var clock = Stopwatch.StartNew(); outcome is null && clock.Elapsed < TimeSpan.FromMinutes(10); outcome = await OutcomeAsync(mesh))
            await traffic();
        _results.Check("the agent keeps the change", outcome == "kept", outcome ?? "no end");
        var after = _results.Add("a request afterwards, s", await traffic(), "0.00");
        _results.Add("afterwards against before, in the replay", replay.After / replay.Before, "0.00");
        Target.AtMost(_results.Section, 0.5, _results.Add("afterwards against before", after / before, "0.00"));
    }

    private static async Task<string?> OutcomeAsync(Server mesh) =>
        (await mesh.Client.GetFromJsonAsync<JsonElement>("/selfprompt/report")).GetProperty("runs").EnumerateArray()
            .Select(run => run.TryGetProperty("promised", out _) && run.TryGetProperty("outcome", out var outcome)
                ? outcome.GetString() : null).Max();

    private Task<double> AskAsync(Server mesh, string name) => mesh.AskAsync($"Tell story {_question++}.", Tokens, model: name);

    private async Task<double> InTurnAsync(Server mesh, params string[] names)
    {
        var seconds = 0.0;
        for (var i = 1; i <= Requests; i++)
            seconds += await AskAsync(mesh, names[i % names.Length]);
        return seconds / Requests;
    }

    private async Task<Server> StartAsync(object[] experts, string[] launcher)
    {
        var catalogue = Path.Combine(folder, "models.json");
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts }));
        string[] settings = ["--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={Ports.Free(1)[0]}", "--Mesh:SelfPrompt:Interval=00:00:00"];
        var mesh = new Server(_ => [.. launcher, .. Server.MeshCommand, "serve", .. settings], catalogue);
        await mesh.FirstAnswerAsync();
        await Task.Delay(Server.Settling);
        return mesh;
    }

    /// <summary>It brings a model of its own, so it fetches none by itself.</summary>
    private static async Task<Server> JoinAsync(Server mesh, string[] launcher)
    {
        var token = JsonElement.Parse(await RunAsync(mesh, "invite", "--name", "laptop", "--own", "--json")).GetProperty("token").GetString()!;
        var laptop = new Server(_ => [.. launcher, .. Server.MeshCommand, "join", token, "--models", Models.Arithmetic], models: "");
        await Eventually.HoldsAsync(
            async () => (await mesh.Client.GetStringAsync("/v1/models")).Contains("laptop", StringComparison.Ordinal), "it joins");
        return laptop;
    }

    private static async Task<string> RunAsync(Server mesh, params string[] words)
    {
        using var tool = Server.Start([.. Server.MeshCommand, .. words], new() { ["Mesh__Data"] = mesh.Data });
        var said = await Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync());
        await tool.WaitForExitAsync();
        return tool.ExitCode != 0 ? throw new BenchException($"mesh {words[0]} failed: {string.Concat(said)}")
            : words[^1] == "--json" ? said[0] : string.Concat(said);
    }
}
