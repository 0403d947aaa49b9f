using System.Collections.Concurrent;
using Dapr.Actors;
using Dapr.Actors.Client;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Platform.Network;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;
using ServiceDefaults;

namespace Mesh.Workers.Actors;

/// <summary>Calls a method of an actor. Every call ends within <c>Mesh:CallTimeout</c>.</summary>
/// <remarks>Both methods throw <see cref="ExpertUnreachableException"/> when nobody answered or the actor failed.</remarks>
public interface IActorCalls
{
    /// <param name="argument">Null for a method that takes none.</param>
    Task<T> AskAsync<T>(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken);

    /// <summary>For a method without a result.</summary>
    Task TellAsync(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken);
}

/// <summary>Through this router's sidecar.</summary>
public sealed class DaprActorCalls(IOptions<RegistryOptions> options, TimeProvider time, IConfiguration configuration) : IActorCalls, IDisposable
{
    private const int MaxProxies = 16384;

    // Own handler: retries and time-outs of ordinary clients would repeat turns of an actor.
    private readonly SocketsHttpHandler _handler = HttpHandlers.Proxied(TimeSpan.FromSeconds(2));
    private readonly ConcurrentDictionary<ReplicaId, ActorProxy> _proxies = [];
    private ActorProxyFactory? _factory;

    public Task<T> AskAsync<T>(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken) => CallAsync(
        type, id, (actor, token) => argument is null ? actor.InvokeMethodAsync<T>(method, token) : actor.InvokeMethodAsync<object, T>(method, argument, token), cancellationToken);

    public Task TellAsync(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken) => CallAsync(type, id, async (actor, token) =>
    {
        await (argument is null ? actor.InvokeMethodAsync(method, token) : actor.InvokeMethodAsync(method, argument, token));
        return true;
    }, cancellationToken);

    public void Dispose() => _handler.Dispose();

    private async Task<T> CallAsync<T>(string type, ReplicaId id, Func<ActorProxy, CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        var limit = options.Value.CallTimeout;
        using var deadline = new Deadline(limit, time, cancellationToken);
        try
        {
            return await call(ProxyOf(type, id), deadline.Token) ?? throw new ExpertUnreachableException(id.Name, "Its actor returned an empty response.");
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested && fault is not ExpertUnreachableException)
        {
            var reason = deadline.HasPassed ? $"Its actor did not answer within {limit.TotalSeconds:0.#} s." : fault.Message;
            throw new ExpertUnreachableException(id.Name, reason, fault);
        }
    }

    /// <summary>The last proxy of each id is kept.</summary>
    private ActorProxy ProxyOf(string type, ReplicaId id)
    {
        if (_proxies.TryGetValue(id, out var proxy) && proxy.ActorType == type)
            return proxy;
        // The replicas of a fleet have new names with every worker.
        if (_proxies.Count >= MaxProxies)
            _proxies.Clear();
        var factory = _factory ??= new ActorProxyFactory(
            new ActorProxyOptions { HttpEndpoint = SidecarHttp.EndpointOf(configuration), DaprApiToken = configuration["DAPR_API_TOKEN"] }, _handler);
        return _proxies[id] = factory.Create(new ActorId(id.Name.Value), type);
    }
}
