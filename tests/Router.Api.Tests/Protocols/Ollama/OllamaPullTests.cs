using System.Text.Json;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Testing.Hub;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Router.Api.Features.Learning.Storage;
using Router.Api.Tests.Features.Learning;
using Router.Api.Tests.Workers;
using Router.Api.Workers;
using Router.Api.Workers.Actors;

namespace Router.Api.Tests.Protocols.Ollama;

/// <summary>The router with its real registry, a worker and a hub on loopback.</summary>
[Trait("Tier", "CI")]
public sealed class OllamaPullTests : IAsyncLifetime
{
    private const string Name = "hf.co/ada/Unix-GGUF:Q8_0", Pull = $"{{'model':'{Name}'}}";

    private readonly TemporaryFolder _folder = new();
    private readonly MemoryStore _store = new();
    private readonly byte[] _model = File.ReadAllBytes(Checkout.Model("unix"));
    private StandInHub _hub = null!;
    private WorkerHost _worker = null!;
    private WebApplication _router = null!;
    private HttpClient _client = null!;

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add("ada/Unix-GGUF", "unix-Q8_0.gguf", _model);
        _hub.Add("ada/junk", "junk-Q4_K_M.gguf", 5000);
        _worker = await WorkerHost.StartAsync(null, $"--HF_HOME={_folder.Path}", $"--HF_ENDPOINT={_hub.Url}", $"--Mesh:Data={_folder.Path}", "--Mesh:Worker:Standby=false");
        await StartRouterAsync();
    }

    public async Task DisposeAsync()
    {
        await StopRouterAsync();
        await _worker.DisposeAsync();
        await _hub.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_pulled_model_shows_its_download_and_keeps_its_name_after_a_restart()
    {
        var rest = new TaskCompletionSource();
        using var lines = await PullHalfAsync(rest.Task);
        rest.SetResult();
        var last = (await lines.ReadToEndAsync()).TrimEnd().Split('\n').Select(line => JsonElement.Parse(line)).ToArray();
        Assert.Equal(($"{_model.Length}", $"{_model.Length}", "success"), (last[^2].Text("completed"), last[^2].Text("total"), last[^1].Text("status")));
        Assert.Matches("^sha256:[0-9a-f]{64}$", last[^2].Text("digest"));
        Assert.Contains(Name, await _client.NamesAsync("tags"));

        await StopRouterAsync();
        await StartRouterAsync();
        await Eventually.HoldsAsync(async () => (await _client.NamesAsync("tags")).Contains(Name), "the model is listed again");
        foreach (var name in new[] { Name, "hf:ada/unix-gguf:q8_0" })
            Assert.Equal(name, (await _client.LinesAsync("generate", $"{{'model':'{name}','prompt':'Hi','options':{{'num_predict':2}}}}"))[^1].Text("model"));
        Assert.Equal("success", (await _client.OneAsync("pull", Pull)).Text("status"));
        Assert.Single(_store.Stored.Specs);
    }

    [Fact]
    public async Task A_pull_that_fails_or_is_cancelled_leaves_nothing()
    {
        Assert.Contains("failed to pull", (await _client.LinesAsync("pull", "{'model':'hf.co/ada/none'}"))[^1].Text("error"));
        Assert.DoesNotContain(_folder.Path, await _client.CurlAsync("pull", "{'model':'hf:ada/junk','stream':false}").RefusalAsync(400));
        Assert.Contains("ada/none", await _client.CurlAsync("pull", "{'model':'hf.co/ada/none','stream':false}").RefusalAsync(400));
        Assert.Empty(_store.Stored.Specs);
        var rest = new TaskCompletionSource();
        (await PullHalfAsync(rest.Task)).Dispose();
        await Eventually.HoldsAsync(() => _store.Stored.Specs.Count == 0, "the expert is removed");
        rest.SetResult();
    }

    [Fact]
    public async Task A_pull_ends_when_the_hub_keeps_failing_although_the_worker_would_try_on()
    {
        for (var i = 0; i < 100; i++)
            _hub.Troubles.Enqueue(new() { Status = 503, RetryAfter = 1 });
        Assert.Contains("503", (await _client.LinesAsync("pull", Pull))[^1].Text("error"));
        Assert.Empty(_store.Stored.Specs);
    }

    [Fact]
    public async Task An_empty_request_loads_or_unloads_and_show_does_neither()
    {
        Assert.Equal("load", (await _client.OneAsync("chat", "{'model':'code'}")).Text("done_reason"));
        Assert.Equal("unload", (await _client.OneAsync("generate", "{'model':'code','keep_alive':0}")).Text("done_reason"));
        Assert.Equal("llama", (await _client.OneAsync("show", "{'model':'code'}")).Text("model_info/general.architecture"));
        Assert.Empty(await _client.NamesAsync("ps"));
        Assert.Equal(["mesh:latest", "code:latest"], await _client.NamesAsync("tags"));
        var before = DateTimeOffset.UtcNow;
        Assert.Equal("load", (await _client.OneAsync("generate", "{'model':'code','keep_alive':'1h'}")).Text("done_reason"));
        var loaded = Assert.Single(JsonElement.Parse(await _client.GetStringAsync("/api/ps")).GetProperty("models").EnumerateArray());
        Assert.InRange(loaded.GetProperty("expires_at").GetDateTimeOffset(), before.AddMinutes(59), DateTimeOffset.UtcNow.AddMinutes(61));
        Assert.Matches("^[0-9a-f]{64}$", loaded.Text("digest"));
    }

    /// <returns>The lines that follow the one with half of the file.</returns>
    private async Task<StreamReader> PullHalfAsync(Task rest)
    {
        _hub.Store.Troubles.Enqueue(new() { BytesSent = _model.Length / 2, Rest = rest });
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/pull") { Content = new StringContent(Pull.Replace('\'', '"')) };
        var lines = new StreamReader(await (await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).Content.ReadAsStreamAsync());
        Assert.Equal("""{"status":"pulling manifest"}""", await lines.ReadLineAsync());
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (JsonElement.Parse((await lines.ReadLineAsync(limit.Token))!).GetProperty("completed").GetInt64() < _model.Length * 0.49)
        {
        }
        return lines;
    }

    private async Task StartRouterAsync()
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0", $"--Mesh:Models={Checkout.Model("code")}", $"--Mesh:Data={_folder.Path}"]);
        builder.Services.AddSingleton<IActorCalls>(new LocalSidecar(_worker)).AddSingleton<ISpecStore>(_store).AddSingleton<ILearningStore, MemoryLearningStore>();
        builder.AddExperts();
        builder.AddRouterApi();
        builder.Services.AddSingleton<IMeshNode>(new FakeNode());
        builder.Logging.ClearProviders();
        _router = builder.Build();
        _router.MapRouterApi();
        await _router.StartAsync();
        _client = new() { BaseAddress = new(_router.Urls.First()), Timeout = TimeSpan.FromMinutes(2) };
    }

    private async Task StopRouterAsync()
    {
        _client.Dispose();
        await _router.StopAsync();
        await _router.DisposeAsync();
    }
}
