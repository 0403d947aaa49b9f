using System.Collections.Concurrent;
using Dapr.Actors;
using Dapr.Actors.Client;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using Router.Api.Workers.Placement;
using ServiceDefaults;

namespace Router.Api.Workers;

/// <summary>The actors through this router's sidecar.</summary>
internal sealed class DaprExpertActors(IOptions<RegistryOptions> options, TimeProvider time, IConfiguration configuration) : IExpertActors, IWorkerActors, IDisposable
{
    private static readonly ReplicaId Workers = new(ExpertId.Parse(WorkerActorContract.Id));

    // Own handler: retries and time-outs of ordinary clients would repeat turns of an actor.
    private readonly SocketsHttpHandler _handler = new() { EnableMultipleHttp2Connections = true, ConnectTimeout = TimeSpan.FromSeconds(2) };
    private readonly ConcurrentDictionary<ReplicaId, ActorProxy> _proxies = [];
    private readonly ConcurrentDictionary<ReplicaId, string> _types = [], _pins = [];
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
        _types.GetValueOrDefault(replica) != ExpertActorContract.MachineActorType ? RetireAsync(replica, cancellationToken) : CallAsync(replica, async (actor, token) =>
        {
            await actor.InvokeMethodAsync(ExpertActorContract.Reject, reason, token);
            return true;
        }, cancellationToken);

    public Task RetireAsync(ReplicaId replica, CancellationToken cancellationToken)
    {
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
        SendAsync(TypeOn(worker), replica, method, spec, cancellationToken);

    public Task<ExpertStatus> DescribeAsync(string? worker, ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(TypeOn(worker), replica, (actor, token) => actor.InvokeMethodAsync<ExpertStatus>(ExpertActorContract.Describe, token), cancellationToken);

    public Task LeaveAsync(string? worker, ReplicaId replica, CancellationToken cancellationToken) =>
        TellAsync(TypeOn(worker), replica, ExpertActorContract.Leave, cancellationToken);

    public void Dispose() => _handler.Dispose();

    private static string TypeOn(string? worker) => worker is null ? ExpertActorContract.ActorType : ExpertActorContract.ActorTypeOn(worker);

    private string TypeOf(ReplicaId replica) =>
        _types.GetValueOrDefault(replica) == ExpertActorContract.MachineActorType ? ExpertActorContract.MachineActorType : TypeOn(PinOf(replica));

    /// <summary>Always the first call: it says which type of actor the expert is.</summary>
    private Task<ExpertStatus> GiveAsync(ReplicaId replica, string method, ExpertSpec spec, CancellationToken cancellationToken)
    {
        _types[replica] = ExpertActorContract.ActorTypeOf(spec);
        return SendAsync(TypeOf(replica), replica, method, spec, cancellationToken);
    }

    private Task<ExpertStatus> SendAsync(string type, ReplicaId replica, string method, ExpertSpec spec, CancellationToken cancellationToken) =>
        CallAsync(type, replica, (actor, token) => actor.InvokeMethodAsync<ExpertSpec, ExpertStatus>(method, spec with { Id = replica.Name }, token), cancellationToken);

    private Task<bool> TellAsync(string type, ReplicaId replica, string method, CancellationToken cancellationToken) => CallAsync(type, replica, async (actor, token) =>
    {
        await actor.InvokeMethodAsync(method, token);
        return true;
    }, cancellationToken);

    private Task<T> CallAsync<T>(ReplicaId replica, Func<ActorProxy, CancellationToken, Task<T>> call, CancellationToken cancellationToken) =>
        CallAsync(TypeOf(replica), replica, call, cancellationToken);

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
