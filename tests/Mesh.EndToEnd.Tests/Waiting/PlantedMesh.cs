using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Grpc.Net.Client;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.EndToEnd.Tests.Hosts;
using Mesh.EndToEnd.Tests.Household;
using Mesh.EndToEnd.Tests.Pairing;
using Mesh.Governance;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Router.Api.Protocols.Grpc;

namespace Mesh.EndToEnd.Tests.Waiting;

/// <summary><c>mesh serve</c> with a catalogue, and perhaps an own machine.</summary>
internal sealed class PlantedMesh : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private HomeComputer? _laptop;
    private Running? _serving, _joined;

    public static string Smol => Need(TestData.SmolLm);

    public HomeComputer Home { get; } = new();

    private string Logs => $"\nHome: {_serving?.Said}\nLaptop: {_joined?.Said}";

    public static string Need(string name)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It needs Linux.");
        return TestData.Need(name);
    }

    public static string Text(int seed, int words) => string.Join(' ', new Random(seed).GetItems(
        "river stone light bird road house green small under over wind paper seven table cloud winter".Split(' '), words));

    /// <summary>A copy shares no weights with its original.</summary>
    public string Copy(string model) => new FileInfo(model).CopyTo(Path.Combine(_folder.Path, "copy.gguf")).FullName;

    /// <summary>A bundled model with a context of 16,384 tokens.</summary>
    public string LongModel()
    {
        var path = Path.Combine(_folder.Path, "long.gguf");
        File.WriteAllBytes(path, new GgufBytes(Running.Model).With("llama.context_length", 16_384u));
        return path;
    }

    public void UseGpu() => Home.Set([.. TestGpu.Variables.Select(variable => $"{variable.Key}={variable.Value}")]);

    /// <summary>A second call restarts the mesh.</summary>
    public async Task StartAsync(object[] experts, params string[] settings)
    {
        if (_serving is not null)
        {
            await Home.RunAsync("down");
            await _serving.EndsAsync(0);
        }
        var catalogue = Path.Combine(_folder.Path, "models.json");
        await File.WriteAllTextAsync(catalogue, JsonSerializer.Serialize(new { experts }));
        _serving = Home.Start(["serve", catalogue, "--Mesh:SelfPrompt:Interval=00:00:00", .. settings]);
        await Eventually.HoldsAsync(
            async () => (await Home.AskAsync("/selfprompt/status")).Contains("\"mesh\":\"running\"", StringComparison.Ordinal),
            "the agent runs", Running.Limit, () => _serving.Said);
    }

    public static string[] Gateway(HomeNetwork? network = null) =>
        [$"--Mesh:Gateway:Address={network?.Gateway ?? "127.0.0.1"}", $"--Mesh:Gateway:Port={Ports.Free(1)[0]}"];

    /// <summary>It brings a model of its own, so it fetches none by itself.</summary>
    public async Task JoinAsync(HomeNetwork? network = null)
    {
        await Eventually.HoldsAsync(
            async () => (await Home.AskAsync("/governance/machines")).Contains("\"address\"", StringComparison.Ordinal), "a gateway is up");
        var token = Regex.Match(await Home.RunAsync("invite", "--name", "laptop", "--own", "--json"), "\"token\": ?\"([^\"]+)").Groups[1].Value;
        _joined = (_laptop = new(network?.Launcher)).Start("join", token, "--models", Running.Model);
        await Home.ListsAsync("laptop");
    }

    public async Task<JsonElement> ChatAsync(string model, string question, int tokens = 4, string system = "Be brief.")
    {
        var messages = new[] { new { role = "system", content = system }, new { role = "user", content = question } };
        return await PostAsync(new { model, messages, max_tokens = tokens, ignore_eos = true, seed = 1 });
    }

    public async Task<JsonElement> PostAsync(object request)
    {
        using var response = await Home.Http.PostAsJsonAsync("/v1/chat/completions", request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync() + Logs);
        return JsonElement.Parse(await response.Content.ReadAsStringAsync());
    }

    public async Task<JsonElement> FirstExpertAsync() =>
        (await Home.Http.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts")[0];

    /// <summary>A request does not wait for the download of a GPU's libraries.</summary>
    public Task LoadedAsync() => Eventually.HoldsAsync(
        async () => (await FirstExpertAsync()).GetProperty("state").ValueEquals("ready"), "the model is loaded", Running.Limit, () => Logs);

    public async Task<IReadOnlyList<ModelTuning>> TuningsAsync() =>
        (await Home.Http.GetFromJsonAsync("/governance/configuration", GovernanceJson.Default.MeshConfiguration))!.Tunings;

    /// <summary>Oldest first.</summary>
    public async Task<IEnumerable<RequestRecord>> RequestsAsync() =>
        (await Home.Http.GetFromJsonAsync("/mesh/requests?limit=1000", RecordJson.Default.RequestList))!.Requests.OrderBy(one => one.Number);

    public async Task<string> AskAgentByGrpcAsync(string question)
    {
        using var channel = GrpcChannel.ForAddress($"http://{await _serving!.SaysAsync(@"gRPC: +(\S+)")}");
        return (await new MeshLlmService.MeshLlmServiceClient(channel)
            .SubmitSelfTaskAsync(new() { Question = question }, deadline: DateTime.UtcNow + Running.Limit)).Answer;
    }

    /// <param name="kind">Null: <c>mesh why</c> must name no cause.</param>
    public async Task<WaitCause?> ExpectAsync(CauseKind? kind)
    {
        var (first, said) = await FirstCauseAsync();
        Assert.True(first?.Kind == kind, $"{said} {await Home.AskAsync("/mesh/requests?limit=8")}");
        return first;
    }

    /// <summary>
    /// Repeats the traffic until <c>mesh why</c> offers a change for this cause. A change must save time beyond chance,
    /// so each request that is slow for another reason raises the number of requests that this takes.
    /// </summary>
    public async Task<WaitCause> OfferAsync(CauseKind kind, Func<Task> traffic)
    {
        (WaitCause? First, string Said) report = (null, "");
        await Eventually.HoldsAsync(async () =>
        {
            await traffic();
            report = await FirstCauseAsync();
            return report.First is { Cure.Change: not null } cause && cause.Kind == kind;
        }, "a change is offered", TimeSpan.FromMinutes(10), () => report.Said);
        return report.First!;
    }

    /// <summary>Runs the agent, and approves its proposal.</summary>
    public async Task CureAsync()
    {
        var said = await Home.RunAsync("selfprompt", "run");
        var proposal = Regex.Match(said, "mesh show ([0-9a-f]+)");
        Assert.True(proposal.Success, said);
        await Home.RunAsync("approve", proposal.Groups[1].Value, "--yes");
        // The checks ask each model twice.
        await Eventually.HoldsAsync(async () =>
            !(await Home.AskAsync("/governance/proposals?status=open") + await Home.AskAsync("/governance/proposals?status=approved"))
                .Contains(proposal.Groups[1].Value, StringComparison.Ordinal), "it is checked", TimeSpan.FromMinutes(15));
        await Home.RunAsync("show", proposal.Groups[1].Value, "--wait");
    }

    /// <summary>
    /// Runs a trial whose verdict rests on durations. Other work on this computer can hide any gain, so the verdict need only follow from
    /// the trial's own figures. <c>TrialTests</c> checks verdicts on scripted records, and <c>bench/run agent</c> on a quiet computer.
    /// </summary>
    /// <returns>Whether the change was kept.</returns>
    public async Task<bool> MeasureAsync(Func<Task> traffic)
    {
        var run = await TrialAsync(traffic);
        Assert.Contains("later requests saved", $"{run.GetProperty("summary")}");
        Assert.True(Figure("measured", "samples") >= Math.Clamp(Figure("promised", "samples"), 5, 30), $"{run}");
        var isGain = Figure("measured", "low") > 0 && Figure("measured", "gain") >= 0.1 * Figure("promised", "gain");
        Assert.True($"{run.GetProperty("outcome")}" == (isGain ? "kept" : "undone"), $"{run}");
        return isGain;

        double Figure(string estimate, string name) => run.GetProperty(estimate).GetProperty(name).GetDouble();
    }

    /// <summary>Repeats the traffic until the agent has judged its change.</summary>
    /// <returns>The trial's line in the agent's report.</returns>
    public async Task<JsonElement> TrialAsync(Func<Task> traffic)
    {
        JsonElement run = default;
        await Eventually.HoldsAsync(async () =>
        {
            await traffic();
            run = (await Home.Http.GetFromJsonAsync<JsonElement>("/selfprompt/report")).GetProperty("runs").EnumerateArray()
                .Where(one => one.TryGetProperty("proposal", out _)).MaxBy(one => one.TryGetProperty("promised", out _));
            return run.TryGetProperty("promised", out _) && run.TryGetProperty("outcome", out _);
        }, "the change is measured", Running.Limit, () => $"{run}{Logs}");
        return run;
    }

    public async ValueTask DisposeAsync()
    {
        await (_laptop?.DisposeAsync() ?? default);
        await Home.DisposeAsync();
        _folder.Dispose();
    }

    private async Task<(WaitCause? First, string Said)> FirstCauseAsync()
    {
        var said = await Home.RunAsync("why", "--json");
        return (JsonSerializer.Deserialize(said, RecordJson.Default.WaitReport)!.Causes.ElementAtOrDefault(0), said);
    }
}
