using System.Collections.Concurrent;
using Dapr.Actors;
using Dapr.Actors.Client;
using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;
using Microsoft.Extensions.Options;
using Router.Api.Settings;
using ServiceDefaults;

namespace Router.Api.Workers;

/// <summary>The actors through this router's sidecar.</summary>
internal sealed class DaprExpertActors(IOptions<RegistryOptions> options, TimeProvider time, IConfiguration configuration) : IExpertActors, IDisposable
{
    // Own handler: retries and time-outs of ordinary clients would repeat turns of an actor.
    private readonly SocketsHttpHandler _handler = new() { EnableMultipleHttp2Connections = true, ConnectTimeout = TimeSpan.FromSeconds(2) };
    private readonly ConcurrentDictionary<ReplicaId, ActorProxy> _proxies = [];
    private readonly ConcurrentDictionary<ReplicaId, string> _types = [];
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

    public Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken) =>
        CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<int, byte[]>(ExpertActorContract.Tokenizer, offset, token), cancellationToken);

    public Task RejectAsync(ReplicaId replica, string reason, CancellationToken cancellationToken) =>
        _types.GetValueOrDefault(replica) != ExpertActorContract.MachineActorType ? RetireAsync(replica, cancellationToken) : CallAsync(replica, async (actor, token) =>
        {
            await actor.InvokeMethodAsync(ExpertActorContract.Reject, reason, token);
            return true;
        }, cancellationToken);

    public Task RetireAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        CallAsync(replica, async (actor, token) =>
        {
            await actor.InvokeMethodAsync(ExpertActorContract.Retire, token);
            return true;
        }, cancellationToken);

    public void Dispose() => _handler.Dispose();

    /// <summary>Always the first call: it says which type of actor the expert is.</summary>
    private Task<ExpertStatus> GiveAsync(ReplicaId replica, string method, ExpertSpec spec, CancellationToken cancellationToken)
    {
        var type = ExpertActorContract.ActorTypeOf(spec);
        if (_types.GetValueOrDefault(replica, ExpertActorContract.ActorType) != type)
        {
            _types[replica] = type;
            _proxies.TryRemove(replica, out _);
        }
        var named = spec with { Id = replica.Name };
        return CallAsync(replica, (actor, token) => actor.InvokeMethodAsync<ExpertSpec, ExpertStatus>(method, named, token), cancellationToken);
    }

    private async Task<T> CallAsync<T>(ReplicaId replica, Func<ActorProxy, CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var limit = options.Value.CallTimeout;
        using var deadline = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await call(ProxyOf(replica), either.Token) ?? throw new ExpertUnreachableException(replica.Name, "Its actor returned an empty response.");
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is not ExpertUnreachableException)
        {
            var reason = deadline.IsCancellationRequested ? $"Its actor did not answer within {limit.TotalSeconds:0.#} s." : fault.Message;
            throw new ExpertUnreachableException(replica.Name, reason, fault);
        }
    }

    private ActorProxy ProxyOf(ReplicaId replica) => _proxies.GetOrAdd(replica, static (id, self) =>
    {
        var factory = self._factory ??= new ActorProxyFactory(
            new ActorProxyOptions { HttpEndpoint = self.Endpoint(), DaprApiToken = self.Token() }, self._handler);
        return factory.Create(new ActorId(id.Name.Value), self._types.GetValueOrDefault(id, ExpertActorContract.ActorType));
    }, this);

    private string? Token() => configuration["DAPR_API_TOKEN"];

    private string Endpoint() => SidecarHttp.EndpointOf(configuration);
}
