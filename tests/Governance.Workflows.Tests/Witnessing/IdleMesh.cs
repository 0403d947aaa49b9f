using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Governance.Workflows.Settings;
using Governance.Workflows.Witnessing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Leases;
using Mesh.Ledger.Log;
using Mesh.Ledger.Signing;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Mesh.Workflows;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;

namespace Governance.Workflows.Tests.Witnessing;

/// <summary>The real rounds of cosigning over three real nodes on loopback. Time is the test's.</summary>
internal sealed class IdleMesh : IAsyncDisposable, IHttpClientFactory, IRequiredWorkflows
{
    private readonly TemporaryFolder _data = new();
    private readonly SigningKey _log = SigningKey.Create(GenesisDocument.OriginOf("lab"));
    private readonly Dictionary<string, WebApplication> _apps = [];
    private readonly SocketsHttpHandler _handler = new() { UseProxy = false };
    private int _running;

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.FromUnixTimeSeconds(1_800_000_000));

    public SigningKey Ada { get; } = SigningKey.Create("ada");

    public MeshConfiguration Configuration { get; private set; } = null!;

    public GovernanceLedger Ledger { get; private set; } = null!;

    public Cosigning Cosigning { get; private set; } = null!;

    public FleetReplicas Replicas { get; private set; } = null!;

    public MeshNodes Calling { get; private set; } = null!;

    /// <summary>Of the data folder.</summary>
    public IConfiguration Settings => _apps["governance"].Configuration;

    /// <summary>The last part of the path of each call that a node got.</summary>
    public ConcurrentQueue<string> Calls { get; } = [];

    public IReadOnlyList<RequiredWorkflow> Required { get; set; } = [];

    public IEnumerable<IMeshNode> Nodes => _apps.Keys.Select(Node);

    /// <param name="workerOnLeaseLost">The worker's setting.</param>
    public static async Task<IdleMesh> StartAsync(OnLeaseLost workerOnLeaseLost = OnLeaseLost.Readonly, Fleet? fleet = null)
    {
        var mesh = new IdleMesh();
        mesh.Replicas = new(mesh.Time);
        mesh.Configuration = new()
        {
            Mesh = "lab",
            Version = 1,
            Members = [new("ada", mesh.Ada.Verifier.Text, [Role.Admin])],
            Nodes = [.. new[] { NodeKind.Governance, NodeKind.Router, NodeKind.Worker }.Zip(Ports.Free(3), mesh.Describe)],
            Fleets = fleet is null ? null : [fleet],
            Voted = fleet is null ? null : new(),
        };
        var folder = Directory.CreateDirectory(Path.Combine(mesh._data.Path, "governance")).FullName;
        GenesisFile.Write(Path.Combine(folder, "genesis.json"), new("lab", mesh._log.Verifier.Text, mesh.Configuration));
        foreach (var node in mesh.Configuration.Nodes)
            await mesh.StartNodeAsync(node, node.Kind == NodeKind.Worker ? workerOnLeaseLost : OnLeaseLost.Readonly);
        await mesh.StartRoundsAsync();
        return mesh;
    }

    public IMeshNode Node(string name) => _apps[name].Services.GetRequiredService<IMeshNode>();

    /// <summary>A router of the fleet. It is stopped with the nodes.</summary>
    public async Task<IServiceProvider> StartReplicaAsync(string name, SigningKey key, Action<IServiceCollection> add)
    {
        var file = Path.Combine(_data.Path, $"{name}.key");
        key.Save(file);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Configuration.AddInMemoryCollection(
            [new("Mesh:Data", _data.Path), new("Mesh:Governance:Enabled", "true"), new("Mesh:Instance", name), new("Mesh:Fleet:KeyFile", file)]);
        add(builder.Services.AddSingleton<TimeProvider>(Time));
        builder.AddMeshNode(NodeKind.Router);
        await (_apps[name] = builder.Build()).StartAsync();
        return _apps[name].Services;
    }

    public NodeSleep Sleep(string name) => _apps[name].Services.GetRequiredService<NodeSleep>();

    public Uri UrlOf(string name) => new(_apps[name].Urls.Single());

    /// <summary>Looks after each change of a node, and each call to one. No time passes.</summary>
    public Task UntilAsync(Func<bool> holds, [CallerArgumentExpression(nameof(holds))] string what = "") =>
        Signals.UntilAsync(holds, what, () => Task.WhenAny(Nodes.Select(node => node.WaitForChangeAsync(node.Revision, default))));

    /// <summary>Lets time pass in small steps, and only between calls: on a busy machine they would time out.</summary>
    public Task PassUntilAsync(Func<bool> holds) => Eventually.HoldsAsync(() =>
    {
        if (holds())
            return true;
        if (Volatile.Read(ref _running) == 0)
            Time.Advance(TimeSpan.FromMilliseconds(500));
        return false;
    });

    public async Task FallAsleepAsync()
    {
        await PassUntilAsync(() => Nodes.All(node => node.Lease == LeaseState.Asleep));
        Calls.Clear();
    }

    /// <summary>The node goes on answering until <see cref="StopNodeAsync"/>.</summary>
    public void BeginToStop(string name) => _apps[name].Lifetime.StopApplication();

    public async Task StopNodeAsync(string name)
    {
        _apps.Remove(name, out var app);
        await app!.StopAsync();
        await app.DisposeAsync();
    }

    public HttpClient CreateClient(string name) => new(new CountingHandler(this), disposeHandler: false);

    public Task<IReadOnlyList<RequiredWorkflow>> ListAsync(CancellationToken cancellationToken) => Task.FromResult(Required);

    public async ValueTask DisposeAsync()
    {
        await Cosigning.StopAsync(default);
        foreach (var name in _apps.Keys.ToArray())
            await StopNodeAsync(name);
        await Ledger.DisposeAsync();
        foreach (var own in new IDisposable[] { Cosigning, _handler, _log, Ada, _data })
            own.Dispose();
    }

    private MeshNode Describe(NodeKind kind, int port)
    {
        var name = kind.ToString().ToLowerInvariant();
        using var files = new NodeFiles(Path.Combine(_data.Path, "nodes", name), name);
        return new(name, files.Key.Verifier.As(KeyKind.Cosignature).Text, kind, $"http://127.0.0.1:{port}");
    }

    private async Task StartNodeAsync(MeshNode node, OnLeaseLost onLeaseLost)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls(node.Url!);
        builder.Configuration.AddInMemoryCollection([new("Mesh:Data", _data.Path), new("Mesh:Governance:Enabled", "true"), new("Mesh:Governance:OnLeaseLost", $"{onLeaseLost}")]);
        builder.Services.AddSingleton<TimeProvider>(Time);
        if (node.Kind == NodeKind.Governance)
            builder.Services.AddSingleton<IReplicaOffice>(_ => new ReplicaOffice(Ledger, Replicas, Time, NullLogger<ReplicaOffice>.Instance));
        builder.AddMeshNode(node.Kind);
        var app = _apps[node.Name] = builder.Build();
        app.Use(async (context, next) =>
        {
            Calls.Enqueue(context.Request.Path.Value!.Split('/')[^1]);
            await next(context);
            // A node tells of no change if a head renews its lease before its timer has seen the end.
            Signals.Raise();
        });
        app.MapMeshNode();
        await app.StartAsync();
    }

    private async Task StartRoundsAsync()
    {
        var (store, options, governance, node) = (new MemoryLedgerStore(), Options.Create(new ServiceOptions()), Options.Create(new GovernanceOptions()), Node("governance"));
        var log = await LedgerLog<LedgerView>.OpenAsync(store, new(_log, "governance"), LedgerView.Empty, LedgerView.Reduce, Time, default);
        await log.AppendAsync(Drafts.Genesis(Configuration, _log.Verifier.Text), default);
        Ledger = new(options, Time, new());
        Ledger.Open(log);
        var gateways = new Gateways(Ledger, Sleep("governance"));
        var nodes = Calling = new MeshNodes(Ledger, gateways, this, governance, options, Time, replicas: Replicas);
        var news = new NewsDelivery(Ledger, nodes, gateways, node, store, Time, NullLogger<NewsDelivery>.Instance);
        Cosigning = new(Ledger, nodes, news, new(Ledger, nodes, news, this, node, Time), store, new(), governance, Time, NullLogger<Cosigning>.Instance);
        await Cosigning.StartAsync(default);
    }

    private sealed class CountingHandler(IdleMesh mesh) : DelegatingHandler(mesh._handler)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var count = request.RequestUri!.Segments[^1] == "sleep" ? 0 : 1;
            Interlocked.Add(ref mesh._running, count);
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            finally
            {
                Interlocked.Add(ref mesh._running, -count);
            }
        }
    }
}
