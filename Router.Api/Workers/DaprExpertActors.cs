using System.Collections.Concurrent;
using Dapr.Actors;
using Dapr.Actors.Client;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using Router.Api.Workers.Gateways;
using Router.Api.Workers.Placement;
using ServiceDefaults;

namespace Router.Api.Workers;

/// <summary>The actors through this router's sidecar.</summary>
internal sealed class DaprExpertActors(IOptions<RegistryOptions> options, TimeProvider time, IConfiguration configuration)
    : IExpertActors, IWorkerActors, IGatewayActors, IDisposable
{
    private static readonly ReplicaId Workers = new(ExpertId.Parse(WorkerActorContract.Id)), GatewayList = new(ExpertId.Parse(GatewayActorContract.Id));

    /// <summary>The id of the actors in which this router waits for the gateways' changes.</summary>
    private readonly ReplicaId _follower = new(ExpertId.Parse($"router-{Guid.NewGuid():N}"));

    // Own handler: retries and time-outs of ordinary clients would repeat turns of an actor.
    private readonly SocketsHttpHandler _handler = new() { EnableMultipleHttp2Connections = true, ConnectTimeout = TimeSpan.FromSeconds(2) };
    private readonly ConcurrentDictionary<ReplicaId, ActorProxy> _proxies = [];
    private readonly ConcurrentDictionary<ReplicaId, string> _pins = [];

    /// <summary>Of the experts of joined machines.</summary>
    private readonly ConcurrentDictionary<ReplicaId, (string Machine, Gateway? Gateway)> _routes = [];
    private readonly string _router = configuration["Mesh:Instance"] ?? configuration["OTEL_SERVICE_NAME"] ?? $"router on {Environment.MachineName}";
    private ActorProxyFactory? _factory;

    public Task<ExpertStatus> InspectAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken) =>
        GiveAsync(replica, ExpertActorContract.Inspect, spec, cancellationToken);

    public Task<ExpertStatus> ConfigureAsync(ReplicaId replica, ExpertSpec spec, CancellationToken cancellationToken) =>
        GiveAsync(replica, ExpertActorContract.Configure, spec, cancellationToken);

    public Task<ExpertStatus> UnloadAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<ExpertStatus>(ExpertActorContract.Unload, token), cancellationToken);

    public Task<ExpertStatus> DescribeAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<ExpertStatus>(ExpertActorContract.Describe, token), cancellationToken);

    public Task<StreamAdmission> AdmitAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<string, StreamAdmission>(ExpertActorContract.Admit, _router, token), cancellationToken);

    public Task<byte[]> StepAsync(ReplicaId replica, byte[] batch, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<byte[], byte[]>(ExpertActorContract.Step, batch, token), cancellationToken);

    public Task ReleaseAsync(ReplicaId replica, byte[] sessions, CancellationToken cancellationToken) =>
        CallAsync(replica, async (actor, token) =>
        {
            await actor.InvokeMethodAsync(ExpertActorContract.Release, sessions, token);
            return true;
        }, cancellationToken);

    public Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<byte[], byte[]>(ExpertActorContract.Embed, texts, token), cancellationToken);

    public Task<string> IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<string>(ExpertActorContract.Identify, token), cancellationToken);

    public Task<string> DigestAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<string>(ExpertActorContract.Digest, token), cancellationToken);

    public Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<int, byte[]>(ExpertActorContract.Tokenizer, offset, token), cancellationToken);

    public Task RejectAsync(ReplicaId replica, string reason, CancellationToken cancellationToken) =>
        !_routes.ContainsKey(replica) ? RetireAsync(replica, cancellationToken) : CallAsync(replica, async (actor, token) =>
        {
            await actor.InvokeMethodAsync(ExpertActorContract.Reject, reason, token);
            return true;
        }, cancellationToken);

    public Task RetireAsync(ReplicaId replica, CancellationToken cancellationToken)
    {
        if (_routes.TryRemove(replica, out var route))
            return route.Gateway is not { IsDown: false } gateway ? Task.CompletedTask
                : TellAsync(ExpertActorContract.MachineActorTypeOn(gateway.Key), replica, ExpertActorContract.Retire, cancellationToken);
        var pinned = TypeOf(replica);
        Pin(replica, null);
        // The shared actor may have stored the specification before the expert was pinned.
        return Task.WhenAll(new[] { pinned, TypeOf(replica) }.Distinct().Select(type => TellAsync(type, replica, ExpertActorContract.Retire, cancellationToken)));
    }

    public Task<WorkerProfile[]> ListAsync(CancellationToken cancellationToken) =>
        CallAsync(WorkerActorContract.ActorType, Workers, (actor, token) => actor.InvokeMethodAsync<WorkerProfile[]>(WorkerActorContract.List, token), cancellationToken);

    public Task<WorkerProfile> ProfileAsync(string worker, CancellationToken cancellationToken) => CallAsync(
        WorkerActorContract.ActorTypeOn(worker), Workers, (actor, token) => actor.InvokeMethodAsync<WorkerProfile>(WorkerActorContract.Profile, token), cancellationToken);

    public string? PinOf(ReplicaId replica) => _pins.GetValueOrDefault(replica);

    public void Pin(ReplicaId replica, string? worker)
    {
        if (worker is null)
            _pins.TryRemove(replica, out _);
        else
            _pins[replica] = worker;
    }

    public Task<ExpertStatus> GiveAsync(string? worker, ReplicaId replica, string method, ExpertSpec spec, CancellationToken cancellationToken) =>
        CallAsync(TypeOn(worker), replica, Giving(replica, method, spec), cancellationToken);

    public Task<ExpertStatus> DescribeAsync(string? worker, ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(TypeOn(worker), replica, (actor, token) => actor.InvokeMethodAsync<ExpertStatus>(ExpertActorContract.Describe, token), cancellationToken);

    public Task LeaveAsync(string? worker, ReplicaId replica, CancellationToken cancellationToken) =>
        TellAsync(TypeOn(worker), replica, ExpertActorContract.Leave, cancellationToken);

    public Task<string[]> ListGatewaysAsync(CancellationToken cancellationToken) =>
        CallAsync(GatewayActorContract.ActorType, GatewayList, (actor, token) => actor.InvokeMethodAsync<string[]>(GatewayActorContract.List, token), cancellationToken);

    public Task<MachineChanges> FollowAsync(string gateway, MachinesQuery query, CancellationToken cancellationToken) => CallAsync(
        GatewayActorContract.ActorTypeOn(gateway), _follower,
        (actor, token) => actor.InvokeMethodAsync<MachinesQuery, MachineChanges>(GatewayActorContract.Follow, query, token), cancellationToken);

    public void Route(ReplicaId replica, string machine, Gateway? gateway) => _routes[replica] = (machine, gateway);

    public void Dispose() => _handler.Dispose();

    private static string TypeOn(string? worker) => worker is null ? ExpertActorContract.ActorType : ExpertActorContract.ActorTypeOn(worker);

    private string TypeOf(ReplicaId replica) => TypeOn(PinOf(replica));

    private Task<ExpertStatus> GiveAsync(ReplicaId replica, string method, ExpertSpec spec, CancellationToken cancellationToken)
    {
        // A model of the workers may take the name that a machine had.
        if (MachineModel.MachineOf(spec.ModelPath) is null)
            _routes.TryRemove(replica, out _);
        return CallAsync(replica, Giving(replica, method, spec), cancellationToken);
    }

    private static Func<ActorProxy, CancellationToken, Task<ExpertStatus>> Giving(ReplicaId replica, string method, ExpertSpec spec) =>
        (actor, token) => actor.InvokeMethodAsync<ExpertSpec, ExpertStatus>(method, spec with { Id = replica.Name }, token);

    private Task<bool> TellAsync(string type, ReplicaId replica, string method, CancellationToken cancellationToken) => CallAsync(type, replica, async (actor, token) =>
    {
        await actor.InvokeMethodAsync(method, token);
        return true;
    }, cancellationToken);

    private Task<T> CallAsync<T>(ReplicaId replica, Func<ActorProxy, CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        !_routes.TryGetValue(replica, out var route) ? CallAsync(TypeOf(replica), replica, call, cancellationToken)
        : route.Gateway is not { } gateway ? Task.FromException<T>(new ExpertUnreachableException(replica.Name, "Its machine is away."))
        : gateway.InTurnAsync(route.Machine, replica, () => CallAsync(ExpertActorContract.MachineActorTypeOn(gateway.Key), replica, call, cancellationToken), cancellationToken);

    private async Task<T> CallAsync<T>(string type, ReplicaId replica, Func<ActorProxy, CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var limit = options.Value.CallTimeout;
        using var deadline = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await call(ProxyOf(type, replica), either.Token) ?? throw new ExpertUnreachableException(replica.Name, "Its actor returned an empty response.");
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is not ExpertUnreachableException)
        {
            var reason = deadline.IsCancellationRequested ? $"Its actor did not answer within {limit.TotalSeconds:0.#} s." : fault.Message;
            throw new ExpertUnreachableException(replica.Name, reason, fault);
        }
    }

    /// <summary>The last one of each replica is kept.</summary>
    private ActorProxy ProxyOf(string type, ReplicaId replica)
    {
        if (_proxies.TryGetValue(replica, out var proxy) && proxy.ActorType == type)
            return proxy;
        var factory = _factory ??= new ActorProxyFactory(new ActorProxyOptions { HttpEndpoint = Endpoint(), DaprApiToken = Token() }, _handler);
        return _proxies[replica] = factory.Create(new ActorId(replica.Name.Value), type);
    }

    private string? Token() => configuration["DAPR_API_TOKEN"];

    private string Endpoint() => SidecarHttp.EndpointOf(configuration);
}
