using System.Collections.Concurrent;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.TokenLoop;
using Mesh.Features.Governance.Routing;
using Mesh.Features.Responses;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Learning.Swarms;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Store;
using Mesh.Swarm;
using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Workers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using Router.Api.Tests.State;
using Router.Api.Tests.Workers;
using ServiceDefaults;

namespace Router.Api.Tests;

/// <summary>
/// The router's own pipeline in memory, over scripted workers and a token loop of the test's.
/// It is seeded: the same requests get the same tokens and experts in every run, also where they bring no seed.
/// </summary>
internal sealed partial class RouterHost : IAsyncDisposable
{
    /// <summary>Without this setting, <c>/metrics</c> is empty.</summary>
    public const string Metrics = "--Test:Metrics=true";

    private const int Seed = 1;
    private static readonly ConcurrentStack<RouterHost> Idle = [];

    private readonly WebApplication _app;
    private readonly MemoryTransport _transport;

    private readonly List<LlamaExpert> _real = [];
    private readonly HashSet<ExpertId> _registered = [];
    private TemporaryFolder? _catalogue;
    private StoredExperts? _storedWhenShared;

    /// <summary>The loaded experts of <see cref="StartRealAsync(string[], string[])"/>.</summary>
    public IReadOnlyList<LlamaExpert> Real => _real;

    private RouterHost(WebApplication app, HttpClient client, ScriptedWorkers experts, ScriptedLoop loop) =>
        (_app, _transport, Client, Experts, Loop) = (app, app.Services.GetRequiredService<MemoryTransport>(), client, experts, loop);

    public HttpClient Client { get; private set; }
    public ScriptedWorkers Experts { get; }
    public ExpertDirectory Directory => Services.GetRequiredService<ExpertDirectory>();
    public FakeNode Node => (FakeNode)Services.GetRequiredService<IMeshNode>();
    public ScriptedLoop Loop { get; }
    public TestClock Clock => _app.Clock;
    /// <summary>For other clients than <see cref="Client"/>. Only now does the router listen there.</summary>
    public Uri Address
    {
        get
        {
            _transport.OpenPort();
            return Client.BaseAddress!;
        }
    }
    public ICollection<string> Urls => _app.Urls;

    /// <summary>Of gRPC, where the settings opened it.</summary>
    public Uri GrpcAddress => new(Urls.Single(url => new Uri(url) != Address));
    public ResponseStore Responses => Services.GetRequiredService<ResponseStore>();

    public Database Database => Services.GetRequiredService<Database>();

    public TestStore Store => (TestStore)Database;
    public IServiceProvider Services => _app.Services;
    public ModelPool Pool => Services.GetRequiredService<ModelDirectory>().Default;
    public MeshSessions Sessions => Services.GetRequiredService<PoolGovernance>().Of(Pool);

    /// <summary>
    /// A running router with the default script, for a test that changes nothing but <see cref="Client"/> and <see cref="Loop"/>. Both are fresh.
    /// The test has it alone until it is disposed, so another one is started only for tests that run at the same time.
    /// </summary>
    /// <param name="answer">What the loop says. Null: its default.</param>
    public static async Task<RouterHost> SharedAsync(string? answer = null)
    {
        var host = Idle.TryPop(out var idle) ? idle : await StartAsync();
        (host._storedWhenShared, host.Loop.Answer) = (host.Stored, answer ?? host.Loop.Answer);
        return host;
    }

    public static Task<RouterHost> StartAsync(ScriptedWorkers? experts = null, ScriptedLoop? loop = null, params string[] settings) =>
        StartAsync(experts ?? new("alpha", "beta", "gamma"), loop ??= new(), (_, _) => loop, null, settings);

    /// <summary>With routes of the test's beside the router's.</summary>
    public static Task<RouterHost> StartAsync(ScriptedWorkers? experts, ScriptedLoop? loop, Action<WebApplication> map, params string[] settings) =>
        StartAsync(experts ?? new("alpha", "beta", "gamma"), loop ??= new(), (_, _) => loop, null, settings, map);

    /// <summary>Over the real token loop and toys: alpha, beta, gamma, delta.</summary>
    public static Task<RouterHost> StartToysAsync(Action<WebApplicationBuilder>? configure = null, params string[] settings)
    {
        var experts = new ScriptedWorkers();
        foreach (var (index, name) in new[] { "alpha", "beta", "gamma", "delta" }.Index())
            experts.PutToy(name, index + 1);
        return StartToysAsync(experts, configure, settings);
    }

    public static Task<RouterHost> StartToysAsync(ScriptedWorkers toys, Action<WebApplicationBuilder>? configure = null, params string[] settings) =>
        StartAsync(toys, new(), (pool, time) => RealLoop(pool, new(), time), configure, settings);

    /// <summary>Over a token loop of the test's.</summary>
    public static Task<RouterHost> StartAsync(ITokenLoop loop, Action<WebApplicationBuilder>? configure = null, params string[] settings) =>
        StartAsync(new ScriptedWorkers("alpha", "beta", "gamma"), new(), (_, _) => loop, configure, settings);

    /// <summary>Over a catalogue file that gives the experts these names.</summary>
    public static async Task<RouterHost> StartNamedAsync(params string[] names)
    {
        var folder = new TemporaryFolder();
        var file = folder.Write("experts.json", JsonSerializer.Serialize(new { experts = names.Select(name => new { name, path = Checkout.Model("generalist") }) }));
        var host = await StartAsync(new ScriptedWorkers([.. names.Select(name => ExpertId.FromText(name).Value)]), null, $"--Mesh:Models={file}");
        host._catalogue = folder;
        return host;
    }

    private static async Task<RouterHost> StartAsync(
        ScriptedWorkers experts, ScriptedLoop scripted, Func<IExpertPool, TimeProvider, ITokenLoop> loops, Action<WebApplicationBuilder>? configure,
        string[] settings, Action<WebApplication>? map = null)
    {
        var app = Build(experts, loops, settings, configure);
        if (map is not null)
            TestRoutes.Map(app, map);
        await app.StartAsync();
        var host = new RouterHost(app, app.CreateClient(), experts, scripted);
        await host.ApplyAsync();
        return host;
    }

    /// <summary>Over embedded models, loaded into this process, and the real token loop.</summary>
    public static Task<RouterHost> StartRealAsync(string[] models, params string[] settings) => StartRealAsync(models, new(), new(), settings);

    public static Task<RouterHost> StartRealAsync(string[] models, InferenceOptions inference, EnsembleOptions ensemble, params string[] settings) =>
        StartRealAsync(models, inference, ensemble, loop => loop, settings);

    /// <param name="around">What the router asks instead of the token loop itself.</param>
    public static async Task<RouterHost> StartRealAsync(string[] models, InferenceOptions inference, EnsembleOptions ensemble, Func<ITokenLoop, ITokenLoop> around, params string[] settings)
    {
        var experts = new ScriptedWorkers();
        var loaded = new List<LlamaExpert>();
        foreach (var model in models)
        {
            loaded.Add(await LlamaExpert.LoadAsync(new() { Id = ExpertId.Parse(model), ModelPath = Checkout.Model(model), Threads = 1 }, inference, NullLogger.Instance));
            experts.Put(loaded[^1]);
        }
        // On a busy machine, an expert with little weight would miss a deadline, and the probabilities would differ a little.
        if (ensemble.MinimumDeadline == new EnsembleOptions().MinimumDeadline)
            ensemble = ensemble with { MinimumDeadline = TimeSpan.FromMinutes(1) };
        var host = await StartAsync(
            experts, new(), (pool, time) => around(RealLoop(pool, ensemble, time)),
            builder => builder.Services.AddSingleton(Options.Create(ensemble)), settings);
        host._real.AddRange(loaded);
        return host;
    }

    public static WebApplication Build(ScriptedWorkers experts, ITokenLoop loop, string[] arguments) => Build(experts, (_, _) => loop, arguments, null);

    private static EnsembleTokenLoop RealLoop(IExpertPool pool, EnsembleOptions options, TimeProvider time) =>
        new(pool, options, time, NullLogger<EnsembleTokenLoop>.Instance) { Seeds = new SeededRandom(Seed) };

    private static WebApplication Build(
        ScriptedWorkers experts, Func<IExpertPool, TimeProvider, ITokenLoop> loopOf, string[] arguments, Action<WebApplicationBuilder>? configure)
    {
        var app = TestRouter.Build(arguments, builder =>
        {
            builder.AddServiceDefaults();
            // An exporter hears the meters of every router in the process, and keeps 176 KB for each instrument.
            if (!arguments.Contains(Metrics))
                builder.Services.ConfigureOpenTelemetryMeterProvider(metrics => metrics.AddView(_ => MetricStreamConfiguration.Drop));
            experts.AddTo(builder.Services);
            builder.Services.AddSingleton<TokenLoopFactory>(services => (pool, _) => loopOf(pool, services.GetRequiredService<TimeProvider>()));
            // Each service gets its own sequence, so draws in the background do not shift those of a request.
            builder.Services.AddTransient<Random>(_ => new SeededRandom(Seed));
            builder.Services.AddSingleton<ISwarmUnits>(services =>
                new LocalSwarm(services.GetRequiredService<IConfiguration>().GetSection(ISwarmLab.Section).Get<SwarmOptions>() ?? new()));
        }, configure);
        app.MapDefaultEndpoints();
        return app;
    }

    /// <summary>The joined machines that are scripted. A configuration must name them, or they leave the mesh.</summary>
    public Machine[] Machines =>
    [
        .. Experts.Replicas.Select(replica => replica.Joined).OfType<JoinedReplica>().GroupBy(joined => joined.Machine)
            .Select(same => new Machine(same.Key, "", [.. same.Select(joined => ExpertId.Parse(joined.Name))], same.First().IsOwn)),
    ];

    /// <summary>Tells the router of the replicas that were scripted since the last call, and waits until its directory shows all as they are scripted.</summary>
    public async Task ApplyAsync()
    {
        var replicas = Experts.Replicas.ToLookup(replica => replica.Joined is not null);
        foreach (var replica in replicas[false])
            if (_registered.Add(replica.Id) && Directory.Find(replica.Id) is null)
                await Directory.RegisterAsync(new() { Id = replica.Id, ModelPath = replica.Card.ModelPath }, default);
        await ShowsAsync(replicas[false].Where(replica => Directory.Find(replica.Id) is not null));
        if (!replicas[true].Any())
            return;
        if (Node.Configuration is { } configuration)
            Node.Configuration = configuration with { Machines = Machines };
        else
            await Directory.GovernAsync(
                new([], []) { Joined = [.. replicas[true].Select(r => new JoinedExpert(new() { Id = r.Id, ModelPath = r.Card.ModelPath }, r.Joined!.IsOwn))] }, default);
        await ShowsAsync(replicas[true]);
    }

    /// <summary>Scripts a change, and waits as <see cref="ApplyAsync"/> does.</summary>
    public Task PutAsync(string name, ExpertState state, string? reason = null, float progress = 0)
    {
        Experts.Put(name, state, reason, progress);
        return ApplyAsync();
    }

    /// <inheritdoc cref="PutAsync"/>
    public Task JoinAsync(params JoinedReplica[] replicas)
    {
        Experts.Join(replicas);
        return ApplyAsync();
    }

    public async Task UnloadAsync(string name)
    {
        Services.GetRequiredService<ModelDirectory>().Unload(name);
        await Signals.UntilAsync(() => Experts[name].IsUnloaded, $"{name} is unloaded");
        await ApplyAsync();
    }

    private Task ShowsAsync(IEnumerable<ScriptedReplica> replicas) => Directory.UntilAsync(
        () => replicas.All(IsShown), "the directory shows the script",
        seen: () => string.Join("; ", replicas.Where(replica => !IsShown(replica)).Take(3).Select(replica => Directory.Find(replica.Id))));

    /// <summary>The connection is checked first: a new one is opened only after the old status is gone.</summary>
    private bool IsShown(ScriptedReplica replica) => replica.Status is var told && (told.State != ExpertState.Ready || replica.IsConnected)
        && Directory.Find(replica.Id) is { } shown && (shown.State, shown.Reason, shown.Progress) == (told.State, told.Reason, told.Progress)
        && !Directory.Now.Groups.IsUndecided(replica.Id) && (replica.Joined is not { } joined || Directory.ExpertOf(replica.Id).Value == (joined.Of ?? joined.Name));

    private StoredExperts Stored => ((MemoryStore)Services.GetRequiredService<ISpecStore>()).Stored;

    private bool IsAsStarted => Node.Configuration is null && Experts.Replicas.Count() == 3 && Directory.Experts.Count == 3
        && ReferenceEquals(Stored, _storedWhenShared)
        && Experts.Replicas.All(replica => !replica.IsUnloaded && Directory.Find(replica.Id)?.State == ExpertState.Ready);

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (_storedWhenShared is not null && IsAsStarted)
        {
            Client = _app.CreateClient();
            Loop.Reset();
            Idle.Push(this);
            return;
        }
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
        foreach (var expert in _real)
            await expert.DisposeAsync();
        _catalogue?.Dispose();
        Assert.False(_storedWhenShared is not null, "This test has changed the shared router. Give it its own, with StartAsync.");
    }
}
