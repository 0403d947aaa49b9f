using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Pools.Replicas;

namespace Router.Api.Workers.Actors;

/// <summary>In <c>mesh serve</c>, the calls for workers and their replicas go straight to the children. Only gateways are actors there.</summary>
/// <param name="ports">Of the children's links. The first child has the replicas that name no worker.</param>
/// <param name="timeout">Of a call. It includes the wait for a child that starts.</param>
internal sealed class ChildCalls(IReadOnlyList<int> ports, string token, Func<IActorCalls> sidecar, TimeSpan timeout, TimeProvider time)
    : IActorCalls, IDisposable
{
    private static readonly TimeSpan DialPause = TimeSpan.FromMilliseconds(25);

    private readonly ConcurrentDictionary<string, int> _portOfType = new() { [ExpertActorContract.ActorType] = ports[0] };
    private readonly Dictionary<int, ConcurrentStack<RunnerLink>> _idle = ports.ToDictionary(port => port, _ => new ConcurrentStack<RunnerLink>());

    public async Task<T> AskAsync<T>(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken)
    {
        if (type == WorkerActorContract.ActorType)
            return (T)(object)(await Task.WhenAll(ports.Select(port => ProfileAsync(port, id, cancellationToken)))).OfType<WorkerProfile>().ToArray();
        return _portOfType.TryGetValue(type, out var port)
            ? JsonSerializer.Deserialize<T>(await CallAsync(port, type, id, method, argument, cancellationToken), RunnerJson.Default.Options)!
            : await sidecar().AskAsync<T>(type, id, method, argument, cancellationToken);
    }

    public Task TellAsync(string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken) =>
        _portOfType.TryGetValue(type, out var port)
            ? CallAsync(port, type, id, method, argument, cancellationToken)
            : sidecar().TellAsync(type, id, method, argument, cancellationToken);

    public void Dispose()
    {
        foreach (var link in _idle.Values.SelectMany(links => links))
            link.Dispose();
    }

    /// <summary>Null: it is down.</summary>
    private async Task<WorkerProfile?> ProfileAsync(int port, ReplicaId id, CancellationToken cancellationToken)
    {
        try
        {
            var told = await CallAsync(port, WorkerActorContract.ActorType, id, WorkerActorContract.Profile, null, cancellationToken);
            var profile = JsonSerializer.Deserialize<WorkerProfile>(told, RunnerJson.Default.Options)!;
            _portOfType[ExpertActorContract.ActorTypeOn(profile.Key)] = _portOfType[WorkerActorContract.ActorTypeOn(profile.Key)] = port;
            return profile;
        }
        catch (ExpertUnreachableException)
        {
            return null;
        }
    }

    private async Task<byte[]> CallAsync(int port, string type, ReplicaId id, string method, object? argument, CancellationToken cancellationToken)
    {
        // No sidecar cuts this call short, so it stays open while the mesh sleeps.
        var query = argument is NewsQuery asked ? asked with { Wait = IdlePace.MaxWithoutStream } : null;
        var body = argument is null ? [] : JsonSerializer.SerializeToUtf8Bytes(query ?? argument, RunnerJson.Default.Options);
        using var deadline = new CancellationTokenSource(timeout + (query?.Wait ?? TimeSpan.Zero), time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        RunnerLink? link = null;
        try
        {
            link = await TakeLinkAsync(port, waits: query is null, either.Token);
            var answer = await link.CallAsync($"{method} {id} {type}", body, either.Token);
            _idle[port].Push(link);
            return answer;
        }
        catch (Exception fault) when (fault is IOException or SocketException or OperationCanceledException)
        {
            link?.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw new ExpertUnreachableException(id.Name, fault is EndOfStreamException ? "Its worker has ended."
                : deadline.IsCancellationRequested ? $"Its worker did not answer within {timeout.TotalSeconds:0.#} s." : fault.Message, fault);
        }
    }

    private async Task<RunnerLink> TakeLinkAsync(int port, bool waits, CancellationToken cancellationToken)
    {
        // An idle link has something to read only if its child has died.
        for (; _idle[port].TryPop(out var idle); idle.Dispose())
            if (!idle.Stream.Socket.Poll(0, SelectMode.SelectRead))
                return idle;
        while (true)
            try
            {
                return await RunnerLink.DialAsync(port, token, cancellationToken);
            }
            catch (SocketException) when (waits)
            {
                await Task.Delay(DialPause, time, cancellationToken);
            }
    }
}
