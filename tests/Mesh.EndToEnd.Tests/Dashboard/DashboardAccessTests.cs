using System.Net.Http.Json;
using System.Text.Json;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Mesh.Testing.Hub;

namespace Mesh.EndToEnd.Tests.Dashboard;

/// <summary>Meshes that ask for API keys. Each needs a start of its own.</summary>
[Trait("Suite", "Full")]
public sealed class DashboardAccessTests : IAsyncLifetime
{
    private const string Sums = "hf:ada/sums-GGUF", SumsRow = "model-sums-gguf";

    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-dashboard-").FullName;
    private readonly byte[] _model = File.ReadAllBytes(Path.Combine(Checkout.Root, "models", "arithmetic.gguf"));
    private StandInHub _hub = null!;
    private string _key = "";

    private string Data => Path.Combine(_folder, "mesh");

    private string Keys => Path.Combine(_folder, "api-keys");

    public async Task InitializeAsync()
    {
        _key = new ApiKeyFile(Keys).Add("ann", ApiKeyRole.Admin);
        _hub = await StandInHub.StartAsync();
        _hub.Add("ada/sums-GGUF", "sums.Q4_K_M.gguf", _model);
    }

    public async Task DisposeAsync()
    {
        await _hub.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task In_a_development_mesh_AppHost_needs_no_key_and_lets_the_mesh_sleep()
    {
        await RunAsync([], async (rows, router) =>
        {
            await rows.ShowsAsync("model-arithmetic", "Running");
            await rows.ShowsAsync("models", null);
            await PullAsync(rows);
            await rows.SucceedsAsync("halt", "a test");
            await rows.OffersAsync("resume");
            await rows.SucceedsAsync("resume", "it is over");
            await Eventually.AnswersAsync(
                async () => (await router.GetFromJsonAsync<JsonElement>("/mesh/machines?wake=false")).GetProperty("asleep").GetBoolean(),
                "the mesh sleeps", Rows.Limit);
        });
        Assert.Empty(Directory.GetFiles(Path.Combine(Data, "sign-ins", "sessions")));
    }

    [Fact]
    public Task Without_governance_AppHost_needs_no_key_and_offers_no_halt() =>
        RunAsync(["--Mesh:Governance:Enabled=false"], async (rows, router) =>
        {
            await rows.ShowsAsync("model-arithmetic", "Running");
            Assert.DoesNotContain(rows.Router.Commands, command => command.Name is "halt" or "resume");
            await PullAsync(rows);
            (await router.PostAsJsonAsync("/api/generate", new { model = Sums, keep_alive = 0 })).EnsureSuccessStatusCode();
            await rows.ShowsAsync(SumsRow, "Unloaded");
        });

    [Fact]
    public Task Outside_development_AppHost_needs_no_key_and_names_the_commands_that_members_sign() =>
        RunAsync(["--Mesh:Governance:Development=false"], async (rows, _) =>
        {
            await rows.ShowsAsync("model-arithmetic", "Running");
            await rows.FailsAsync("halt", "a test", "mesh halt --as MEMBER");
            Assert.False(Directory.Exists(Path.Combine(Data, "sign-ins")));
        });

    private async Task PullAsync(Rows rows)
    {
        var rest = new TaskCompletionSource();
        _hub.Store.Troubles.Enqueue(new() { BytesSent = _model.Length / 100 * 55, Rest = rest.Task });
        var pull = rows.SucceedsAsync("pull", Sums);
        // A failed pull ends the wait, and says why.
        await await Task.WhenAny(pull, rows.ShowsAsync(SumsRow, "Downloading 5"));
        Assert.False(pull.IsCompleted);
        rest.SetResult();
        await pull;
        await rows.ShowsAsync(SumsRow, "Running");
    }

    private Task RunAsync(string[] settings, Func<Rows, HttpClient, Task> run) => MeshRun.RunAsync(Data, "embedded", async app =>
    {
        await app.ResourceNotifications.WaitForResourceHealthyAsync("router").WaitAsync(MeshRun.Limit);
        using var router = app.CreateHttpClient("router");
        router.DefaultRequestHeaders.Add("x-api-key", _key);
        await run(new(app), router);
    }, builder =>
    {
        foreach (var service in builder.Resources.OfType<ProjectResource>().Select(builder.CreateResourceBuilder))
            service.WithEnvironment("HF_HOME", _folder).WithEnvironment("HF_ENDPOINT", _hub.Url);
    }, [$"--Mesh:ApiKeysFile={Keys}", .. settings]);
}
