using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;
using Mesh.Workers.Actors;
using Mesh.Workers.Gateways;

namespace Mesh.Workers;

/// <summary>The runner behind one replica's actor. An actor's turns must stay short, so long work is polled.</summary>
/// <param name="rowOf">Says where the actor is. The replica may move between two polls.</param>
public sealed class ActorRunner(IActorCalls actors, MachineRoutes routes, Func<Replica> rowOf, TimeProvider time) : IRunner
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20), DownloadInterval = TimeSpan.FromMilliseconds(100);

    public async Task<ExpertStatus> WantAsync(ReplicaId replica, Wanted wanted, ExpertSpec? spec, CancellationToken cancellationToken)
    {
        var (method, argument) = wanted switch
        {
            Wanted.Unchanged => (ExpertActorContract.Describe, (object?)null),
            Wanted.Inspected => (ExpertActorContract.Inspect, spec),
            Wanted.Loaded => (ExpertActorContract.Configure, spec),
            Wanted.Unloaded => (ExpertActorContract.Unload, null),
            Wanted.Elsewhere => (ExpertActorContract.Leave, null),
            Wanted.Rejected => (ExpertActorContract.Reject, rowOf().Status.Reason),
            _ => (ExpertActorContract.Retire, null),
        };
        if (wanted is not (Wanted.Elsewhere or Wanted.Rejected or Wanted.Gone))
            return Checked(await AskAsync<ExpertStatus>(method, argument, cancellationToken));
        await TellAsync(method, argument, cancellationToken);
        return new() { Id = replica.Name, State = ExpertState.Unknown };
    }

    public Task<byte[]> EmbedAsync(ReplicaId replica, byte[] texts, CancellationToken cancellationToken) =>
        PollAsync<byte[]>(ExpertActorContract.Embed, texts, cancellationToken);

    public Task<string> IdentifyAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        PollAsync<string>(ExpertActorContract.Identify, null, cancellationToken);

    public Task<string> DigestAsync(ReplicaId replica, CancellationToken cancellationToken) =>
        PollAsync<string>(ExpertActorContract.Digest, null, cancellationToken);

    public Task<byte[]> TokenizerAsync(ReplicaId replica, int offset, CancellationToken cancellationToken) =>
        PollAsync<byte[]>(ExpertActorContract.Tokenizer, offset, cancellationToken);

    public async Task<DownloadReport> DownloadAsync(DownloadOrder order, Action<Download> progress, CancellationToken cancellationToken)
    {
        try
        {
            for (; ; await Task.Delay(DownloadInterval, time, cancellationToken))
            {
                var report = await AskAsync<DownloadReport>(ExpertActorContract.Download, order, cancellationToken);
                if (report.IsDone)
                    return report;
                if (report.Progress is { } now)
                    progress(now);
            }
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            await TellAsync(ExpertActorContract.Download, order with { Action = DownloadAction.Cancel }, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>One turn.</summary>
    public Task<T> AskAsync<T>(string method, object? argument, CancellationToken cancellationToken) =>
        CallAsync((type, id) => actors.AskAsync<T>(type, id, method, argument, cancellationToken), cancellationToken);

    public Task TellAsync(string method, object? argument, CancellationToken cancellationToken) => CallAsync(async (type, id) =>
    {
        await actors.TellAsync(type, id, method, argument, cancellationToken);
        return true;
    }, cancellationToken);

    /// <summary>A replica on a worker of another protocol is away, and so comes back by itself after the upgrade.</summary>
    private static ExpertStatus Checked(ExpertStatus status) =>
        MeshProtocol.Mismatch(status.Protocol, $"the worker '{status.Worker}'", "the router") is { } mismatch
            ? throw new ExpertUnreachableException(status.Id, mismatch)
            : status;

    /// <summary>An empty answer means that the work goes on.</summary>
    private async Task<T> PollAsync<T>(string method, object? argument, CancellationToken cancellationToken)
    {
        var answer = await AskAsync<T>(method, argument, cancellationToken);
        try
        {
            for (; answer is string { Length: 0 } or byte[] { Length: 0 }; answer = await AskAsync<T>(method, argument, cancellationToken))
                await Task.Delay(PollInterval, time, cancellationToken);
            return answer;
        }
        catch (ExpertUnreachableException fault)
        {
            throw new ExpertUnreachableException(fault.Expert, fault.Reason, fault) { WasWorking = true };
        }
    }

    /// <param name="call">Gets the actor's type: a worker's own, the one that Dapr places, or that of the machine's gateway.</param>
    private async Task<T> CallAsync<T>(Func<string, ReplicaId, Task<T>> call, CancellationToken cancellationToken)
    {
        var row = rowOf();
        if (!row.IsRelayed)
            return await call(row.Host is { } worker ? ExpertActorContract.ActorTypeOn(worker) : ExpertActorContract.ActorType, row.Id);
        var gateway = routes.Of(row.Id) ?? throw new ExpertUnreachableException(row.Id.Name, "Its machine is away.");
        return await gateway.InTurnAsync(
            row.Host!, row.Id, () => call(ExpertActorContract.MachineActorTypeOn(gateway.Key), row.Id), cancellationToken);
    }
}
