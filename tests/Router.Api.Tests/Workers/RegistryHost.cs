using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Testing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using Router.Api.Workers;

namespace Router.Api.Tests.Workers;

/// <summary>A registry over workers in this process; <see cref="Actors"/> says which of them hosts the experts.</summary>
internal sealed class RegistryHost : IAsyncDisposable
{
    private RegistryHost(ExpertRegistry registry, IExpertFamilies families, Residency residency, MovingActors actors) =>
        (Registry, Families, Residency, Actors) = (registry, families, residency, actors);

    public IExpertFamilies Families { get; }

    public Residency Residency { get; }

    /// <summary>The default one.</summary>
    public IExpertFamily Family => Families.All[0];

    public ExpertRegistry Registry { get; }

    public MovingActors Actors { get; }

    public static async Task<RegistryHost> StartAsync(
        WorkerHost worker, string models, MemoryStore? store = null, TransportKind transport = TransportKind.Direct, TimeSpan? grace = null,
        TimeSpan? callTimeout = null, TimeSpan? moveGrace = null)
    {
        var options = Options.Create(new RegistryOptions
        {
            Models = models,
            WatchInterval = TimeSpan.FromMilliseconds(50),
            MaxRetryDelay = TimeSpan.FromMilliseconds(200),
            TokenizerGrace = grace ?? TimeSpan.FromMinutes(1),
        });
        if (callTimeout is { } limit)
            options.Value.CallTimeout = limit;
        if (moveGrace is { } move)
            options.Value.MoveGrace = move;
        var actors = new MovingActors { Worker = worker };
        var metrics = new ExpertMetrics();
        IExpertTransport way = transport == TransportKind.Direct
            ? new DirectTransport(actors, metrics, options, TimeProvider.System, NullLogger<DirectExpertChannel>.Instance)
            : new ActorTransport(actors, metrics, NullLogger<ActorExpertChannel>.Instance);
        var environment = new HostingEnvironment();
        var residency = new Residency(TimeProvider.System);
        var experts = new ExpertSet(actors, way, new OwnTokenizerFiles(), residency, options, new(), TimeProvider.System, NullLoggerFactory.Instance);
        var registry = new ExpertRegistry(experts, store ?? new(), options, environment, TimeProvider.System, NullLogger<ExpertRegistry>.Instance);
        await registry.StartAsync(CancellationToken.None);
        return new(registry, experts.Families, residency, actors);
    }

    public ExpertStatus Status(string name) => Registry.List().Single(e => e.Id.Value == name);

    public async Task<ExpertStatus> ReachesAsync(string name, ExpertState state)
    {
        await Eventually.HoldsAsync(() => Registry.List().Any(e => e.Id.Value == name && e.State == state), $"'{name}' is {state}", seen: () => $"It is {Status(name)}.");
        return Status(name);
    }

    public Task HasPeersAsync(params string[] names) => Eventually.HoldsAsync(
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
        await Registry.StopAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(1));
        Registry.Dispose();
        Residency.Dispose();
    }

    private sealed class HostingEnvironment : IHostEnvironment
    {
        public string EnvironmentName { get; set; } = "Test";
        public string ApplicationName { get; set; } = "test";
        public string ContentRootPath { get; set; } = AppContext.BaseDirectory;
        public Microsoft.Extensions.FileProviders.IFileProvider ContentRootFileProvider { get; set; } = null!;
    }
}

/// <summary>Actors that live on the worker that is set, as placement would have them.</summary>
internal sealed class MovingActors : IExpertActors
{
    private int _descriptions;

    public required WorkerHost Worker { get; set; }

    /// <summary>How often an actor was asked how it is.</summary>
    public int Descriptions => Volatile.Read(ref _descriptions);

    /// <summary>What the worker loads for a specification.</summary>
    public Func<ExpertSpec, ExpertSpec> Loads { get; set; } = spec => spec;

    public Task<ExpertStatus> ConfigureAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken) =>
        Worker.ConfigureAsync(replica, Loads(spec), cancellationToken);

    public Task<ExpertStatus> InspectAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken) =>
        ((IExpertActors)Worker).InspectAsync(replica, Loads(spec), cancellationToken);

    public Task<ExpertStatus> UnloadAsync(ReplicaId replica, CancellationToken cancellationToken) => ((IExpertActors)Worker).UnloadAsync(replica, cancellationToken);

    public Task<ExpertStatus> DescribeAsync(ReplicaId replica, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _descriptions);
        return Worker.DescribeAsync(replica, cancellationToken);
    }

    public Task<StreamAdmission> AdmitAsync(ReplicaId replica, CancellationToken cancellationToken) => Worker.AdmitAsync(replica, cancellationToken);

    public Task<byte[]> StepAsync(ReplicaId replica, byte[] batch, CancellationToken cancellationToken) => Worker.StepAsync(replica, batch, cancellationToken);

    public Task ReleaseAsync(ReplicaId replica, byte[] sessions, CancellationToken cancellationToken) => Worker.ReleaseAsync(replica, sessions, cancellationToken);

    public Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken) => Worker.EmbedAsync(replica, texts, cancellationToken);

    public Task RetireAsync(ReplicaId replica, CancellationToken cancellationToken) => Worker.RetireAsync(replica, cancellationToken);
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
        return Task.CompletedTask;
    }
}
