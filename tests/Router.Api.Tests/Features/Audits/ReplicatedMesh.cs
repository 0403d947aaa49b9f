using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Labels;
using Mesh.Ensemble.Experts;
using Mesh.Features.Apps;
using Mesh.Features.Audits;
using Mesh.Governance.Acts;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Ledger.Signing;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Table;
using Mesh.Runner.Experts;
using Mesh.Testing;
using Mesh.Testing.Governance;
using Mesh.Tunnels;
using Mesh.Workers.Actors;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Router.Api.Tests.Features.Governance;
using Router.Api.Tests.Workers;

namespace Router.Api.Tests.Features.Audits;

/// <summary>The whole router over its own worker "home", which has the expert "code", and machines that join. All are real workers in this process.</summary>
internal sealed class ReplicatedMesh : HttpMessageHandler, ILogger<Auditor>, IAsyncDisposable
{
    private readonly TemporaryFolder _data = new();
    private readonly FakeNode _node = new() { Key = SigningKey.Create("router-1") };
    private readonly ConcurrentDictionary<string, (WorkerHost Host, string Model)> _machines = new();
    private readonly ConcurrentQueue<ExpertId> _inspected = new();
    private readonly MachineFeed _feed = new();
    private Sidecar _sidecar = null!;
    private WorkerHost _home = null!;
    private WorkerHost? _spare;
    private WebApplication _router = null!;

    public HttpClient Client { get; private set; } = null!;

    public IServiceProvider Services => _router.Services;
    public AuditStore Book => _router.Services.GetRequiredService<AuditStore>();

    public ExpertDirectory Directory => _router.Services.GetRequiredService<ExpertDirectory>();

    /// <summary>What the ledger was told.</summary>
    public ConcurrentQueue<AuditFinding> Findings { get; } = new();

    public bool HasLoadedCopy => _inspected.Any(ReplicaTable.IsReferenceName);

    /// <summary>What the auditor has logged.</summary>
    public ConcurrentQueue<string> Log { get; } = new();

    /// <summary>The replica that tells another build of llama.cpp.</summary>
    public string? OtherBuild { get; set; }

    public static async Task<ReplicatedMesh> StartAsync(IExpertLoader? home = null, params string[] settings)
    {
        var mesh = new ReplicatedMesh { _home = await WorkerHost.StartAsync(home, "--Mesh:Worker:Name=home") };
        mesh._home.Unsigned = "";
        mesh._node.Configuration = Configurations.Of(1);
        mesh._router = await TestRouter.StartAsync(
        [
            $"--Mesh:Models={Checkout.Model("code")}", $"--Mesh:Data={mesh._data.Path}", "--Mesh:OwnWorkers=true",
            "--Mesh:UntrustedReplicas=true", "--Mesh:Fieldprint:FirstAudits=4", "--Mesh:WatchInterval=00:00:00.050",
            RunningClock.Setting, .. settings,
        ],
        builder => builder.Services.AddSingleton<IActorCalls>(mesh._sidecar = new(mesh)).AddSingleton<ILogger<Auditor>>(mesh).AddAudits(),
        builder => builder.Services.AddSingleton<IMeshNode>(mesh._node).AddSingleton(new MeshApps(new(mesh, disposeHandler: false))));
        mesh.Client = mesh._router.CreateClient();
        await Signals.UntilAsync(() => mesh.PeerOf("code") is not null, "code is ready");
        return mesh;
    }

    /// <param name="loader">Null: it is honest.</param>
    /// <param name="model">What it declares.</param>
    public async Task<WorkerHost> JoinAsync(string name, IExpertLoader? loader = null, bool isOwn = false, string model = "code")
    {
        var host = await WorkerHost.StartAsync(loader, $"--Mesh:Worker:Name=gateway-of-{name}", $"--Mesh:Models={Path.GetDirectoryName(Checkout.Model(model))}");
        host.Unsigned = "";
        _machines[name] = (host, model);
        await host.LoadAsync(WorkerHost.Spec(name) with { ModelPath = Checkout.Model(model) });
        // An audit asks a machine only once, and skips the session while the machine still reads its files.
        await Signals.UntilAsync(
            async () => await host.CallAsync(ExpertActorContract.ActorType, new(ExpertId.Parse(name)), ExpertActorContract.Identify, null) is string { Length: > 0 },
            $"{name} has read its files");
        _feed.Add(name, isConnected: true);
        using var key = SigningKey.Create(name);
        var (before, machine) = (_node.Configuration!, new Machine(name, key.Verifier.Text, [ExpertId.Parse(name)], isOwn));
        _node.Configuration = before with { Version = before.Version + 1, Machines = [.. before.Machines ?? [], machine] };
        await Signals.UntilAsync(() => PeerOf(name) is { } peer && (model != "code" || peer.Id.Value == "code"), $"{name} is ready");
        return host;
    }

    /// <summary>A second worker, on which the copies for audits are placed.</summary>
    public async Task AddWorkerAsync()
    {
        _spare = await WorkerHost.StartAsync(null, "--Mesh:Worker:Name=spare");
        _spare.Unsigned = "";
        _sidecar.Add(_spare);
        await Signals.UntilAsync(() => Directory.Workers.Count == 2, "the router knows the worker");
    }

    public ExpertPeer? PeerOf(string replica) => _router.Services.GetRequiredService<ModelDirectory>().Ready.FirstOrDefault(peer => peer.Replica.Name.Value == replica);

    public Task<JsonElement> AskAsync(string model) => AskAsync(RequestOf(model, receipt: false));

    public Task<AnswerStatement> ReceiptAsync(string model) => ReceiptAsync(RequestOf(model, receipt: true));

    public async Task<JsonElement> AskAsync(object request)
    {
        using var answer = await Client.PostAsJsonAsync("/v1/completions", request);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
        return await answer.Content.ReadFromJsonAsync<JsonElement>();
    }

    public async Task<AnswerStatement> ReceiptAsync(object request) =>
        SignedAct.Parse<AnswerStatement>((await AskAsync(request)).GetProperty("mesh").GetProperty("receipt").GetProperty("note").GetString()!).Act;

    public Task IsQuarantinedAsync(string answer) => AuditedMesh.IsQuarantinedAsync(Client, answer);

    public async Task<ExpertAudits> AuditsAsync(string replica, int sessions = 1)
    {
        await Signals.UntilAsync(
            () => Book.Of(ExpertId.Parse(replica)).Sessions >= sessions, $"{sessions} sessions of {replica} are audited", seen: () => string.Join('\n', Log));
        return Book.Of(ExpertId.Parse(replica));
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _router.StopAsync();
        await _router.DisposeAsync();
        foreach (var host in _machines.Values.Select(machine => machine.Host).Append(_home).Append(_spare).OfType<WorkerHost>())
            await host.DisposeAsync();
        _data.Dispose();
        Dispose();
    }

    /// <summary>Governance takes reports and has no proofs.</summary>
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri!.AbsolutePath != "/governance/audits")
            return new(HttpStatusCode.NotFound);
        if (request.Method == HttpMethod.Get)
            return new(HttpStatusCode.OK) { Content = new StringContent("{}") };
        foreach (var finding in SignedAct.Parse<AuditReport>(await request.Content!.ReadAsStringAsync(cancellationToken)).Act.Findings)
            Findings.Enqueue(finding);
        return new(HttpStatusCode.OK);
    }

    private static object RequestOf(string model, bool receipt) =>
        new { model, prompt = "def mean(values):\n    ", max_tokens = 40, seed = 1, ignore_eos = true, mesh = new { receipt } };

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Log.Enqueue(formatter(state, exception));

    /// <summary>It is also the one gateway, and tells of each machine as a gateway does.</summary>
    private sealed class Sidecar(ReplicatedMesh mesh) : LocalSidecar(mesh._home)
    {
        protected override async Task<object?> CallAsync(string type, ReplicaId id, string method, object? argument)
        {
            var isMachine = mesh._machines.TryGetValue(id.Name.Value, out var machine);
            var digest = ValueHash.Of(isMachine ? machine.Model : "code");
            if (method == ExpertActorContract.Inspect)
                mesh._inspected.Enqueue(id.Name);
            switch (method)
            {
                case GatewayActorContract.List when type == GatewayActorContract.ActorType:
                    return (string[])["gateway"];
                case GatewayActorContract.Follow when argument is MachinesQuery query:
                    await Task.WhenAny(mesh._feed.After(query.Position).WaitAsync(query.Wait));
                    return mesh._feed.Read(query.Position);
                case ExpertActorContract.Digest:
                    return digest;
                case ExpertActorContract.Identify when id.Name.Value == mesh.OtherBuild:
                    return ValueHash.Of("another build");
                case var _ when !isMachine:
                    return await base.CallAsync(type, id, method, argument);
            }
            // A machine has loaded its model itself.
            if (argument is ExpertSpec)
                (method, argument) = (ExpertActorContract.Describe, null);
            var answer = await machine.Host.CallAsync(ExpertActorContract.ActorType, id, method, argument);
            return answer is not ExpertStatus status ? answer : status with
            {
                Memory = null,
                Model = status.Model! with { ModelPath = ModelSource.OnMachine(id.Name.Value).ModelPath, Digest = digest },
            };
        }
    }
}
