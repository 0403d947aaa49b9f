using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Streams;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;
using Mesh.Pools.Table;
using Mesh.Store;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Workers;
using Mesh.Workers.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Workers;

/// <summary>A router's directory, table and hosts, without its pools and routes, over workers in this process.</summary>
internal sealed class DirectoryHost : ILogger<ReplicaTable>, IAsyncDisposable
{
    private ServiceProvider _services = null!;
    private DirectoryService _service = null!;
    private int _warnings;

    private DirectoryHost(LocalSidecar sidecar) => Sidecar = sidecar;

    public LocalSidecar Sidecar { get; }

    public FakeNode Node { get; } = new();

    public ExpertDirectory Directory => _services.GetRequiredService<ExpertDirectory>();

    public ReplicaTable Table => _services.GetRequiredService<ReplicaTable>();

    public IRunners Runners => _services.GetRequiredService<IRunners>();

    public Residency Residency => _services.GetRequiredService<Residency>();

    public ExpertFamilies Families => Directory.Now.Families;

    /// <summary>The default one.</summary>
    public ExpertFamily Family => Families.All[0];

    /// <summary>How many the table has logged.</summary>
    public int Warnings => Volatile.Read(ref _warnings);

    public static async Task<DirectoryHost> StartAsync(
        WorkerHost worker, string models, MemoryStore? store = null, TransportKind transport = TransportKind.Direct, TimeSpan? callTimeout = null, TimeSpan? moveGrace = null,
        IActorCalls? calls = null, ILocalRunner? runner = null, MeshConfiguration? configuration = null)
    {
        var (host, builder) = (new DirectoryHost(new(worker)), Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = AppContext.BaseDirectory }));
        builder.Services.AddSingleton(calls ?? host.Sidecar).AddSingleton<ISpecStore>(store ?? new()).AddSingleton<ITokenizerFiles, OwnTokenizerFiles>()
            .AddSingleton<IMeshNode>(host.Node).AddSingleton<ILogger<ReplicaTable>>(host).AddSingleton<Residency>()
            .AddSingleton<TimeProvider, RunningClock>();
        host.Node.Configuration = configuration;
        if (runner is not null)
            builder.Services.AddSingleton(runner);
        builder.Services.AddSingleton<IStateStore, MemoryState>();
        builder.AddExperts();
        builder.Services.PostConfigure<RegistryOptions>(options =>
        {
            (options.Models, options.Transport, options.TokenizerGrace) = (models, transport, TimeSpan.FromMinutes(1));
            (options.WatchInterval, options.MaxRetryDelay) = (TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(200));
            (options.CallTimeout, options.MoveGrace) = (callTimeout ?? options.CallTimeout, moveGrace ?? options.MoveGrace);
        });
        host._services = builder.Services.BuildServiceProvider();
        host._service = ActivatorUtilities.CreateInstance<DirectoryService>(host._services);
        _ = RouterSignals.FollowAsync(host.Directory);
        await host._service.StartAsync(CancellationToken.None);
        return host;
    }

    public ExpertStatus Status(string name) => Directory.List().Single(e => e.Id.Value == name);

    public async Task<ExpertStatus> ReachesAsync(string name, ExpertState state)
    {
        await Directory.UntilAsync(() => Directory.List().Any(e => e.Id.Value == name && e.State == state), $"'{name}' is {state}", seen: () => $"It is {Status(name)}.");
        return Status(name);
    }

    public Task HasPeersAsync(params string[] names) => Signals.UntilAsync(
        () => Family.Peers.Select(p => p.Id.Value).SequenceEqual(names), $"peers are {string.Join(' ', names)}",
        seen: () => $"They are {string.Join(' ', Family.Peers.Select(p => p.Id))}.");

    public async Task<StepReply> StepAsync(string expert)
    {
        var request = new StepRequest();
        request.Reset(SessionId.New(), 1, 0);
        request.Append([40, 41]);
        var reply = new StepReply();
        await Family.Peers.Single(p => p.Id.Value == expert).Channel.StepAsync(request, reply, default).AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        return reply;
    }

    public async ValueTask DisposeAsync()
    {
        await _service.StopAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1));
        _service.Dispose();
        await _services.DisposeAsync();
    }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Interlocked.Increment(ref _warnings);
}

/// <summary>A store that forgets nothing while the test lasts, and can be away.</summary>
internal sealed class MemoryStore : ISpecStore
{
    public StoredExperts Stored { get; private set; } = new();

    public bool Away { get; set; }

    public Task<StoredExperts> LoadAsync(CancellationToken cancellationToken) =>
        Away ? throw new SpecStoreException("away") : Task.FromResult(Stored);

    public Task ChangeAsync(Func<StoredExperts, StoredExperts> change, CancellationToken cancellationToken)
    {
        Stored = Away ? throw new SpecStoreException("away") : change(Stored);
        Signals.Raise();
        return Task.CompletedTask;
    }
}
