using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Features;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Pools.Experts;
using Mesh.Simulation.Experts;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Governance;

namespace Router.Api.Tests.Workers;

/// <summary>A whole router over toy experts on workers and joined machines. Those are scripted, so that a test can have hundreds.</summary>
internal sealed class ScriptedMesh : IAsyncDisposable
{
    private readonly ScriptedWorkers _workers = new();
    private readonly List<ExpertSpec> _own = [];
    private readonly List<JoinedExpert> _joined = [];
    private readonly TemporaryFolder _data = new();
    private WebApplication _router = null!;

    public HttpClient Client { get; private set; } = null!;

    public GateStore Gates { get; } = new();

    public ExpertDirectory Directory => _router.Services.GetRequiredService<ExpertDirectory>();

    public ScriptedReplica this[string name] => _workers[name];

    public IEnumerable<ScriptedReplica> Hosts => _workers.Replicas;

    /// <summary>Replicas that the mesh lists as ready.</summary>
    public int Ready => Directory.List().Count(e => e.State == ExpertState.Ready);

    /// <summary>Replicas that a request to the default pool can use.</summary>
    public int Peers => Directory.Now.Families.All[0].Peers.Length;

    public TestClock Clock => _router.Clock;

    public static async Task<ScriptedMesh> StartAsync(params string[] settings)
    {
        var mesh = new ScriptedMesh();
        mesh._router = await TestRouter.StartAsync(
            [$"--Mesh:Data={mesh._data.Path}", "--Mesh:OwnWorkers=true", .. settings],
            builder => mesh._workers.AddTo(builder.Services), builder => builder.Services.AddSingleton<IArtifactSource>(mesh.Gates));
        mesh.Client = mesh._router.CreateClient();
        return mesh;
    }

    /// <param name="model">Experts with the same number have the same files.</param>
    public ScriptedMesh OnWorker(string name, int model)
    {
        _own.Add(Add(name, "/models/" + name, model, speed: 100));
        return this;
    }

    /// <param name="speed">What it claims, in tokens a second.</param>
    public ScriptedMesh OnMachine(string name, int model, bool isOwn, float speed = 100, string[]? examples = null)
    {
        _joined.Add(new(Add(name, ModelSource.OnMachine(name.Split('.')[0]).ModelPath, model, speed, examples), isOwn));
        return this;
    }

    /// <summary>Tells the router of all experts, and waits until each can be asked.</summary>
    public async Task ApplyAsync()
    {
        await Directory.GovernAsync(new([.. _own], []) { Joined = [.. _joined] }, CancellationToken.None);
        await HasPeersAsync(Hosts.Count());
    }

    /// <summary>As <see cref="ApplyAsync"/>, by a configuration with the default thresholds and the joined machines.</summary>
    public async Task GovernAsync(int phase)
    {
        var node = (FakeNode)_router.Services.GetRequiredService<IMeshNode>();
        var version = (node.Configuration?.Version ?? 0) + 1;
        node.Configuration = new()
        {
            Mesh = "test",
            Version = version,
            Routing = new() { Phase = phase },
            Machines = [.. _joined.Select(joined => new Machine(joined.Spec.Id.Value, "", [joined.Spec.Id], joined.IsOwn))],
        };
        await HasPeersAsync(Hosts.Count());
        await Signals.UntilAsync(async () => (await GovernanceAsync()).GetProperty("configuration").GetInt64() == version);
    }

    public async Task<JsonElement> GovernanceAsync() => (await Client.GetFromJsonAsync<JsonElement>("/mesh/status")).GetProperty("governance");

    public Task HasPeersAsync(int count) => Signals.UntilAsync(() => Peers == count && Ready == count, $"{count} replicas are ready");

    public Task<HttpResponseMessage> PostAsync(string model, object? mesh = null, int? seed = null) => Client.PostAsJsonAsync(
        "/v1/completions", new { model, prompt = "Once upon a time", max_tokens = 3, ignore_eos = true, seed, mesh = mesh ?? new { trace = true } });

    /// <returns>Who voted on the first token, as <c>expert</c> or <c>expert@replica</c>, in order.</returns>
    public async Task<string[]> VotersAsync(string model, object? mesh = null, int? seed = null)
    {
        using var response = await PostAsync(model, mesh, seed);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        var votes = (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("choices")[0].GetProperty("mesh").GetProperty("tokens")[0].GetProperty("votes");
        return [.. votes.EnumerateArray().Select(vote => $"{vote.GetProperty("expert")}{(vote.TryGetProperty("replica", out var replica) ? $"@{replica}" : "")}").Order()];
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _router, null!) is not { } router)
            return;
        Client.Dispose();
        await router.StopAsync();
        await router.DisposeAsync();
        _data.Dispose();
    }

    private ExpertSpec Add(string name, string path, int model, float speed, string[]? examples = null)
    {
        var (toy, digest) = (new ToyExpert(ExpertId.Parse(name), new(ScriptedWorkers.Tokenizer.VocabularySize, model), contextLength: 512, entries: 8), $"{model:x64}");
        var card = toy.Card with
        {
            ModelPath = path,
            TokenizerFingerprint = ScriptedWorkers.Tokenizer.Fingerprint,
            TokenizerFile = new('0', 64),
            Family = "toys",
            Examples = ExampleQuestions.OrNull(examples),
            TokensPerSecond = speed,
            PromptTokensPerSecond = 10 * speed,
            Digest = new ModelSource(path).Machine is null ? null : digest,
        };
        _workers.Add(new(toy.Expert, card, toy) { Toy = toy, Digest = digest });
        return new() { Id = toy.Expert, ModelPath = path };
    }
}
