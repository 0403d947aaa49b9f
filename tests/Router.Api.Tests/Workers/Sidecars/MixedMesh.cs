using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace Router.Api.Tests.Workers.Sidecars;

/// <summary>A router and workers with settings of their own, each a process, with the expert <c>arithmetic</c>. Nothing restarts by itself.</summary>
internal sealed class MixedMesh : IAsyncDisposable
{
    private const string Router = "router";
    private static readonly string Components = Path.Combine(Checkout.Root, "components", "local");

    /// <summary>The first load on Mesa's software GPU compiles shaders for 30 s of processor time. A busy machine needs minutes for that.</summary>
    private static readonly TimeSpan LoadLimit = TimeSpan.FromMinutes(10);
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, ChildProcess> _processes = [];
    private readonly Dictionary<string, App> _apps;
    private readonly HttpClient _client;

    /// <param name="workers">Their names, and their environments as <c>NAME=VALUE</c>.</param>
    public MixedMesh(bool onDaprd, params (string Name, string[] Settings)[] workers)
    {
        var ports = new Queue<int>(Ports.Free(4 * workers.Length + 7));
        _apps = workers.Prepend((Name: Router, Settings: [])).ToDictionary(app => app.Name, app => new App(
            app.Name == Router ? Router : ExpertActorContract.AppId, ports.Dequeue(), ports.Dequeue(), ports.Dequeue(), app.Settings));
        _client = new() { BaseAddress = new($"http://127.0.0.1:{_apps[Router].Port}"), Timeout = TimeSpan.FromMinutes(3) };
        if (onDaprd)
            StartDaprd(ports);
        else
            Run("sidecar", "dotnet", [Built("Dapr.Sidecar"), "--resources-path", Components, .. _apps.Values.SelectMany(app => app.Flags.Prepend("--"))]);
        foreach (var name in _apps.Keys)
            Start(name);
    }

    public void Start(string name) => Run(name, "dotnet", [Built(name == Router ? "Router.Api" : "Expert.Worker"), $"--urls=http://127.0.0.1:{_apps[name].Port}"],
    [
        $"Mesh__Instance={name}", $"Mesh__Models={Checkout.Model("arithmetic")}", $"Mesh__Data={Path.Combine(_folder.Path, name)}", "Mesh__OwnWorkers=true",
        "Logging__LogLevel__Expert.Worker=Information", "Logging__LogLevel__Router.Api=Information",
        $"DAPR_HTTP_PORT={_apps[name].Http}", $"DAPR_GRPC_PORT={_apps[name].Grpc}", .. _apps[name].Settings,
    ]);

    public async Task KillAsync(string name)
    {
        _processes.Remove(name, out var process);
        await process!.DisposeAsync();
    }

    /// <summary>Waits until the expert is in that state on one of the workers.</summary>
    public async Task<JsonElement> ReachesAsync(string state, params string[] workers)
    {
        var expert = default(JsonElement);
        await Eventually.HoldsAsync(
            async () => (expert = (await _client.GetFromJsonAsync<JsonElement>("/mesh/experts")).GetProperty("experts")[0]).GetProperty("state").GetString() == state
                && workers.Contains(expert.GetProperty("worker").GetString()),
            $"the expert is {state} on {string.Join(" or ", workers)}", LoadLimit, seen: () => $"{expert}\n{Logs()}",
            notYet: fault => fault is HttpRequestException, pause: TimeSpan.FromMilliseconds(100));
        return expert;
    }

    /// <summary>Lines with this text in the log of a process.</summary>
    public int CountOf(string name, string text) => _processes[name].Lines.Count(line => line.Contains(text, StringComparison.Ordinal));

    public async Task AnswersAsync()
    {
        using var response = await _client.PostAsJsonAsync(
            "/v1/chat/completions", new { model = "arithmetic", temperature = 0, messages = new[] { new { role = "user", content = "What is 17 + 25?" } } });
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{body}\n{Logs()}");
        Assert.Contains("42", JsonElement.Parse(body).GetProperty("choices")[0].GetProperty("message").GetProperty("content").GetString());
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        foreach (var process in _processes.Values)
            await process.DisposeAsync();
        _folder.Dispose();
    }

    private static string Built(string program) => Path.Combine(AppContext.BaseDirectory, $"{program}.dll");

    private string Logs() => string.Join('\n', _processes.SelectMany(process => process.Value.Lines.TakeLast(40).Select(line => $"{process.Key}: {line}")));

    private void StartDaprd(Queue<int> ports)
    {
        var placement = ports.Dequeue();
        Run("placement", Path.Combine(DaprPrograms.Folder, "placement"),
            ["--port", $"{placement}", "--listen-address", "127.0.0.1", "--healthz-port", $"{ports.Dequeue()}", "--healthz-listen-address", "127.0.0.1",
            "--initial-cluster", $"dapr-placement-0=127.0.0.1:{ports.Dequeue()}", "--enable-metrics=false", "--log-level", "warn"]);
        foreach (var (name, app) in _apps)
            Run($"{name}-dapr", Path.Combine(DaprPrograms.Folder, "daprd"),
                [.. app.Flags, "--dapr-internal-grpc-port", $"{ports.Dequeue()}", "--dapr-listen-addresses", "127.0.0.1", "--enable-metrics=false",
                "--placement-host-address", $"127.0.0.1:{placement}", "--resources-path", Components, "--log-level", "warn"], ["DAPR_HOST_IP=127.0.0.1"]);
    }

    private void Run(string name, string program, string[] arguments, string[]? environment = null) => _processes.Add(name, new(
        program, arguments, _folder.Path, (environment ?? []).Select(setting => setting.Split('=', 2)).Select(pair => KeyValuePair.Create(pair[0], pair[1])), comesBack: false));

    private sealed record App(string Id, int Port, int Http, int Grpc, string[] Settings)
    {
        public string[] Flags => ["--app-id", Id, "--app-port", $"{Port}", "--dapr-http-port", $"{Http}", "--dapr-grpc-port", $"{Grpc}"];
    }
}
