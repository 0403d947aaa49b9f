using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Split;

/// <summary>The life of a model that fits no machine. It is one test, because each part needs the machines that the one before has left.</summary>
public abstract class SplitWalk(SmallMesh mesh) : IAsyncLifetime
{
    private const string Question = "Name the capital of Italy.", Answer = "The capital of Italy is Rome.";
    private const int LongTokens = 560;

    /// <summary>The model counts on so surely that rounding changes no token.</summary>
    private static readonly string Counting = $"Repeat this list: {string.Join(", ", Enumerable.Range(1, 40))}, and go on to 200.";

    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, JoinedProcess> _machines = [];
    private string _name = "", _status = "";

    private HttpClient Router => mesh.Router;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var machine in _machines.Values)
            await machine.DisposeAsync();
        _folder.Dispose();
    }

    [SkippableFact]
    public async Task It_is_split_when_budgets_add_up_outlives_its_stages_and_moves_to_a_host_that_holds_it_whole()
    {
        Skip.If(mesh.Missing is not null, mesh.Missing);
        await WaitForMachinesAsync();
        await AnswerOnEveryApiAsync();
        await ShowTheChainAsync();
        await LoseAStageForGoodAsync();
        await ReplaceStagesAsync();
        await HaltAsync();
        await JoinAsync("max", budget: 4 * SmallMesh.Half);
        await UntilAsync(async () => await HostsAsync() is [] && await mesh.IsReadyAsync("max"), "the model is whole on max");
        Assert.StartsWith(Answer, await Router.AskAsync(Question, _name, maxTokens: 8));
        _machines["max"].Kill();
        await RunsOnAsync("sam");
    }

    private async Task WaitForMachinesAsync()
    {
        await Eventually.AnswersAsync(async () => await Router.ExpertsAsync() is [{ State: "refused" }], "the model is refused", MeshRun.Limit);
        _name = (await Router.ExpertsAsync())[0].Id;
        await JoinAsync("eve", isOwn: false);
        Assert.Equal(1, await _machines["eve"].ExitAsync(MeshRun.Limit));
        if (!mesh.HoldsAStage)
            await JoinAsync("ann");
        using var refused = await Router.PostAsJsonAsync("/v1/chat/completions", RouterClient.Chat(Question, _name));
        Assert.Contains("MB of memory is missing", await refused.Content.ReadAsStringAsync());
        await JoinAsync("sam");
        await RunsOnAsync("sam");
        var kept = new DirectoryInfo(Path.Combine(_folder.Path, "sam")).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);
        Assert.InRange((double)kept / new FileInfo(SmallMesh.Model).Length, 0.3, 0.85);
    }

    private async Task AnswerOnEveryApiAsync()
    {
        var (model, messages) = (_name, new[] { new { role = "user", content = Question } });
        (string Path, object Body)[] requests =
        [
            ("/v1/chat/completions", RouterClient.Chat(Question, maxTokens: 16)),
            ("/v1/responses", new { model, input = Question, temperature = 0, max_output_tokens = 16 }),
            ("/v1/messages", new { model, messages, temperature = 0, max_tokens = 16 }),
            ("/api/chat", new { model, messages, stream = false, options = new { temperature = 0, num_predict = 16 } }),
            ("/completion", new { model, prompt = $"{Answer} {Answer} {Answer}", temperature = 0, n_predict = 16 }),
        ];
        Assert.All(await Task.WhenAll(requests.Select(request => PostAsync(request.Path, request.Body))), body => Assert.Contains(Answer, body));
        Assert.Contains("split", await PostAsync("/v1/embeddings", new { model, input = Question }));
    }

    private async Task ShowTheChainAsync()
    {
        var answer = await PostAsync(
            "/v1/chat/completions", new { model = _name, messages = new[] { new { role = "user", content = Question } }, max_tokens = 8, mesh = new { receipt = true } });
        Assert.InRange(JsonElement.Parse(answer).GetProperty("usage").GetProperty("prompt_tokens_details").GetProperty("cached_tokens").GetInt32(), 20, 100);
        Assert.Contains(OwnKernels.Default, await RunAsync(["ps"]));
        foreach (var command in new string[][] { ["ps"], ["machines"], ["verify", _folder.Write("answer.json", answer)] })
        {
            var said = await RunAsync(command);
            Assert.All(await HostsAsync(), host => Assert.Contains(host, said));
        }
        Assert.Matches("layers? .*, kernels (mesh|ggml)", await RunAsync("ps"));
    }

    private async Task LoseAStageForGoodAsync()
    {
        using var answer = await LongAnswer.BeginAsync(Router, Counting, _name, LongTokens);
        _machines["sam"].Kill();
        var error = Assert.Single(await answer.RestAsync(), line => line.StartsWith("{\"error\"", StringComparison.Ordinal));
        Assert.Matches("sam.*of memory is missing", error);
        await JoinAsync("sam");
        await RunsOnAsync("sam");
    }

    /// <summary>One machine sleeps, and the one that took its layers leaves.</summary>
    private async Task ReplaceStagesAsync()
    {
        var texts = new List<string>();
        foreach (var (spare, end) in new (string, Action)[] { ("kim", () => _machines["sam"].Freeze()), ("sam", () => _machines["kim"].Interrupt()) })
        {
            await JoinAsync(spare);
            await UntilAsync(async () => Regex.Count(_machines[spare].Said, "Connected to") >= 2 && await IsConnectedAsync(spare), $"both gateways have {spare}");
            using var answer = await LongAnswer.BeginAsync(Router, Counting, _name, LongTokens);
            end();
            await answer.FinishAsync();
            texts.Add(answer.Text);
            await RunsOnAsync(spare);
        }
        Assert.All(texts, text => Assert.Contains(string.Join(", ", Enumerable.Range(1, 120)), text));
    }

    private async Task HaltAsync()
    {
        using var answer = await LongAnswer.BeginAsync(Router, Counting, _name, LongTokens);
        await RunAsync("halt", "--as", "ben", "--reason", "a test", "--yes");
        await _machines["sam"].SaysAsync("halted", MeshRun.Limit);
        Assert.Contains(await answer.RestAsync(), line => line.Contains("halted", StringComparison.Ordinal));
        await RunAsync("resume", "--reason", "tested", "--as", "ada", "--as", "cleo", "--yes");
        await RunsOnAsync("sam");
    }

    /// <summary>A machine that has joined before needs no token.</summary>
    private async Task JoinAsync(string name, long budget = SmallMesh.Half, bool isOwn = true)
    {
        if (_machines.Remove(name, out var earlier))
            await earlier.DisposeAsync();
        var token = earlier is null ? await mesh.InviteAsync(name, isOwn ? ["--own"] : []) : null;
        string[] launcher = ["env", "--default-signal", $"Mesh__Worker__MemoryBudget={budget}", "Mesh__Inference__Threads=1", "Mesh__Gpu=off"];
        _machines[name] = new(Path.Combine(_folder.Path, name), token, launcher, models: "");
    }

    private async Task<bool> IsConnectedAsync(string name) => (await Router.GetFromJsonAsync<JsonElement>("/mesh/machines")).GetProperty("machines").EnumerateArray()
        .Any(machine => machine.GetProperty("name").GetString() == name && machine.GetProperty("state").GetString() != "away");

    private async Task RunsOnAsync(string machine)
    {
        await UntilAsync(async () => await mesh.IsReadyAsync(_name) && await HostsAsync() is [_, _] hosts && hosts.Contains(machine), $"{machine} has a stage");
        await UntilAsync(async () => (await PostAsync("/v1/chat/completions", RouterClient.Chat(Question, _name, 8))).Contains(Answer, StringComparison.Ordinal), "it answers");
    }

    private async Task<string[]> HostsAsync() =>
        JsonElement.Parse(_status = await Router.GetStringAsync("/mesh/experts")).GetProperty("experts")[0].TryGetProperty("chain", out var chain)
            ? [.. chain.GetProperty("stages").EnumerateArray().Select(stage => stage.GetProperty("host").GetString()!)]
            : [];

    private Task UntilAsync(Func<Task<bool>> holds, string what) =>
        Eventually.HoldsAsync(holds, what, MeshRun.Limit, () => string.Join('\n', _machines.Values.Select(machine => machine.Said).Prepend(_status)));

    private async Task<string> PostAsync(string path, object body)
    {
        using var response = await Router.PostAsJsonAsync(path, body);
        return await response.Content.ReadAsStringAsync();
    }

    private async Task<string> RunAsync(params string[] command)
    {
        var (code, said) = await MeshTool.RunAsync(mesh.Data, command);
        Assert.True(code == 0, said);
        return said;
    }
}

[Trait("Suite", "Full")]
public sealed class SplitWalkWithTheWorkersStage(SmallUnderServe mesh) : SplitWalk(mesh), IClassFixture<SmallUnderServe>;

[Trait("Suite", "Full")]
public sealed class SplitWalkOnMachinesAlone(TinyOnDaprd mesh) : SplitWalk(mesh), IClassFixture<TinyOnDaprd>;
