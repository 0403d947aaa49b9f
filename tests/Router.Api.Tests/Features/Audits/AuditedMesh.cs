using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Features.Audits;
using Mesh.Fieldprint.Records;
using Mesh.Pools.Experts;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Workers.Actors;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Features.Audits;

/// <summary>The whole router over two real workers in this process: a stranger's, which hosts the experts, and another one, which has room for audits.</summary>
internal sealed class AuditedMesh : IAsyncDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly WorkerHost _stranger, _other;
    private WebApplication _router = null!;
    private HttpClient _client = null!;

    private AuditedMesh(WorkerHost stranger, WorkerHost other) => (_stranger, _other) = (stranger, other);

    /// <param name="loader">The stranger's; null: it is honest.</param>
    /// <param name="unsigned">See <see cref="WorkerHost.Unsigned"/>.</param>
    /// <param name="settings">Of the router and both workers.</param>
    public static async Task<AuditedMesh> StartAsync(IExpertLoader? loader, string? unsigned = null, params string[] settings)
    {
        var mesh = new AuditedMesh(
            await WorkerHost.StartAsync(loader, ["--Mesh:Worker:Name=stranger", .. settings]),
            await WorkerHost.StartAsync(null, ["--Mesh:Worker:Name=other", .. settings]));
        mesh._stranger.Unsigned = unsigned;
        mesh._router = await TestRouter.StartAsync(
            [
                $"--Mesh:Models={Checkout.Model("code")}", $"--Mesh:Data={mesh._data.Path}", "--Mesh:Fieldprint:FirstAudits=4",
                "--Mesh:WatchInterval=00:00:00.050", RunningClock.Setting, .. settings,
            ],
            builder => builder.Services.AddSingleton<IActorCalls>(new LocalSidecar(mesh._stranger, mesh._other)).AddAudits());
        mesh._client = mesh._router.CreateClient();
        // For all of them: one that is not there yet has no part in the first session, and so no audit.
        var experts = mesh._router.Services.GetRequiredService<ExpertDirectory>();
        await experts.UntilAsync(() => experts.List().All(e => e.State == ExpertState.Ready), "all experts are ready");
        return mesh;
    }

    /// <returns>The answer's id.</returns>
    public async Task<string> AskAsync(int seed, int? keepAlive = null)
    {
        using var answer = await SendAsync(seed, keepAlive);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString()!;
    }

    /// <summary>Asks until the expert is taken out, at most so many times.</summary>
    public async Task AskUntilOfflineAsync(int most)
    {
        var offline = ReachesAsync("offline");
        for (var seed = 100; seed < 100 + most && await Task.WhenAny(offline, SendAsync(seed)) != offline; seed++)
        {
        }
        await offline;
    }

    /// <summary>Waits until an answer is known as quarantined.</summary>
    public Task IsQuarantinedAsync(string answer) => IsQuarantinedAsync(_client, answer);

    public static async Task IsQuarantinedAsync(HttpClient client, string answer)
    {
        await Signals.UntilAsync(async () =>
        {
            using var known = await client.PostAsJsonAsync("/mesh/labels", new { completions = new[] { answer } });
            return (await known.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("labels").EnumerateArray().Any(l => l.GetProperty("label").GetString() == "quarantined");
        }, "the answer is labelled quarantined");
    }

    /// <summary>Waits until the expert has a state.</summary>
    public async Task ReachesAsync(string state)
    {
        await Signals.UntilAsync(async () => (await ExpertAsync()).GetProperty("state").GetString() == state, $"the expert is {state}");
    }

    public IServiceProvider Services => _router.Services;

    public Task<HttpResponseMessage> PostAsync(string path) => _client.PostAsync(path, null);

    public Task<HttpResponseMessage> ChatAsync(object body) => _client.PostAsJsonAsync("/v1/chat/completions", body);

    /// <summary>What audits say of an expert, once so many sessions were audited.</summary>
    public async Task<JsonElement> AuditsAsync(int sessions, string of = "code")
    {
        JsonElement found = default;
        await Signals.UntilAsync(async () =>
        {
            found = (await GetAsync("/mesh/audits")).GetProperty("data").EnumerateArray()
                .FirstOrDefault(expert => expert.GetProperty("expert").GetString() == of && expert.GetProperty("sessions").GetInt32() >= sessions);
            return found.ValueKind != JsonValueKind.Undefined;
        }, $"{sessions} sessions of {of} are audited");
        return found;
    }

    private Task<HttpResponseMessage> SendAsync(int seed, int? keepAlive = null) => _client.PostAsJsonAsync(
        "/v1/completions",
        new { model = "mesh", prompt = "def mean(values):\n    ", max_tokens = 40, seed, keep_alive = keepAlive, logit_bias = new Dictionary<string, int> { ["2"] = -100 } });

    /// <summary>What is kept for whoever disputes a breach.</summary>
    public async Task<SessionEvidence> EvidenceAsync()
    {
        string[] files = [];
        await Signals.UntilAsync(() => (files = Directory.GetFiles(_data.Path, "code.json", SearchOption.AllDirectories)).Length == 1, "the evidence is on disk");
        return SessionEvidence.Load(files[0]);
    }

    /// <summary>The expert "code", as <c>/mesh/experts</c> shows it.</summary>
    public async Task<JsonElement> ExpertAsync() => (await GetAsync("/mesh/experts")).GetProperty("experts").EnumerateArray().First(e => e.GetProperty("id").GetString() == "code");

    private async Task<JsonElement> GetAsync(string path) => await _client.GetFromJsonAsync<JsonElement>(path);

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _router.StopAsync();
        await _router.DisposeAsync();
        await _stranger.DisposeAsync();
        await _other.DisposeAsync();
        _data.Dispose();
    }
}
