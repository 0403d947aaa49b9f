using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Timing;
using Mesh.Pools.Replicas;
using Mesh.Pools.Retries;
using Microsoft.Extensions.Logging;

namespace Mesh.Pools.Table;

/// <summary>Carries out the table's orders through the hosts, and posts what comes of them. This is the only part of the table that waits.</summary>
/// <param name="post">False: the table has stopped.</param>
internal sealed class OrderRunner(
    IReadOnlyList<IReplicaHost> hosts, Func<ReplicaSnapshot> now, Func<TableEvent, bool> post, IReplicaStandings? standings, ReplicaOptions options, TimeProvider time, ILogger log)
{
    private const ConfigureAwaitOptions Quietly = ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext;

    /// <summary>How long a machine's model waits for the workers' digests before it becomes ready, so that it is not first one thing and then another.</summary>
    private static readonly TimeSpan DigestWait = TimeSpan.FromSeconds(10);

    /// <summary>A worker that is away is asked again for its digest.</summary>
    private static readonly TimeSpan DigestGrace = TimeSpan.FromSeconds(5), MaxDigestPause = TimeSpan.FromMinutes(1);

    /// <summary>A row reads the news of its move only while the move may go on. Unread news must not make it spin.</summary>
    private static readonly TimeSpan MinMovePause = TimeSpan.FromMilliseconds(20);

    private readonly ConcurrentDictionary<Order, (CancellationTokenSource Stop, Task Ended)> _running = [];
    private readonly List<Action> _due = [];

    public IReplicaHost HostOf(Replica row) => hosts.First(host => row.FleetWorker is null ? host.Runs(row.Source) : host.RunsFleets);

    public bool Post(TableEvent happened) => post(happened);

    /// <summary>Begins what was asked for during a turn. The table calls this after it has published the snapshot.</summary>
    public void Flush()
    {
        foreach (var begin in _due)
            begin();
        _due.Clear();
    }

    /// <summary>Cancels the orders that the row no longer has, and runs its new ones.</summary>
    public void OnChanged(Replica before, Replica row)
    {
        foreach (var (old, order) in (ReadOnlySpan<(Order, Order)>)[(before.Order, row.Order), (before.Hashing, row.Hashing)])
            if (order != old)
                _due.Add(() =>
                {
                    _ = CancelAsync(old);
                    if (order.Kind != OrderKind.None)
                        Begin(order, token => RunAsync(order.Target is { } move ? row.On(move) : row, order, token));
                });
    }

    /// <summary>Posts the end of the connection.</summary>
    public void Follow(ReplicaId id, IExpertConnection connection) => _due.Add(() => _ = FollowAsync(id, connection));

    /// <param name="finishes">The steps that are under way may end first.</param>
    /// <param name="memory">Is disposed when the connection is closed.</param>
    public void Close(IExpertConnection connection, bool finishes, IDisposable? memory = null) => _due.Add(() => Begin(new(OrderKind.None), async token =>
    {
        using (memory)
            await CloseAsync(connection, finishes, token);
    }));

    /// <summary>Nobody waits for this: the worker may be gone. A worker also unloads a replica that nobody asks for.</summary>
    /// <param name="memory">Is disposed when the worker has answered.</param>
    public void Leave(Replica row, IDisposable? memory = null) => _due.Add(() => Begin(new(OrderKind.None), async token =>
    {
        using (memory)
            await TryAsync(HostOf(row).WantAsync(row, Wanted.Elsewhere, token), token);
    }));

    /// <summary>For a row that has left the table: ends its orders and its connection.</summary>
    /// <param name="retires">Its host forgets it too.</param>
    public async Task EndAsync(Replica row, bool retires)
    {
        await Task.WhenAll(CancelAsync(row.Order), CancelAsync(row.Hashing));
        await (row.Connection?.DisposeAsync() ?? default);
        if (retires && await TryAsync(HostOf(row).WantAsync(row, Wanted.Gone, CancellationToken.None), CancellationToken.None) is { } reason
            && !row.IsReference)
            log.LogNotRetired(row.Id, reason);
    }

    /// <summary>Ends all that still runs.</summary>
    public Task StopAsync() => Task.WhenAll(_running.Keys.Select(CancelAsync));

    /// <returns>Why the host did not answer; null: it did.</returns>
    private static async Task<string?> TryAsync(Task call, CancellationToken cancellationToken)
    {
        try
        {
            await call;
            return null;
        }
        catch (Exception fault) when (fault is ExpertUnreachableException || cancellationToken.IsCancellationRequested)
        {
            return (fault as ExpertUnreachableException)?.Reason ?? fault.Message;
        }
    }

    private void Begin(Order order, Func<CancellationToken, Task> work)
    {
        // The source has no timer and no wait handle, so there is nothing to dispose, and a late cancellation does no harm.
        var (stop, ended) = (new CancellationTokenSource(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _running[order] = (stop, ended.Task);
        _ = RunAsync();

        async Task RunAsync()
        {
            try
            {
                // A host may do much before it first waits, and the table's loop must go on.
                await Task.Yield();
                await work(stop.Token);
            }
            finally
            {
                _running.TryRemove(order, out _);
                ended.SetResult();
            }
        }
    }

    private async Task CancelAsync(Order order)
    {
        if (!_running.TryGetValue(order, out var running))
            return;
        running.Stop.Cancel();
        await running.Ended;
    }

    private async Task RunAsync(Replica row, Order order, CancellationToken cancellationToken)
    {
        try
        {
            if (await CarryOutAsync(HostOf(row), row, order, cancellationToken) is var ended && !post(ended) && ended is Connected late)
                await late.Connection.DisposeAsync();
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            if (fault is not ExpertUnreachableException)
                log.LogFailed(row.Id, fault);
            post(new Failed(row.Id, order, (fault as ExpertUnreachableException)?.Reason ?? fault.Message));
        }
        catch (Exception)
        {
            // Its row has another order by now, or is gone.
        }
    }

    private async Task<OrderEnded> CarryOutAsync(IReplicaHost host, Replica row, Order order, CancellationToken cancellationToken)
    {
        switch (order.Kind)
        {
            case OrderKind.Inspect: return Report(await host.WantAsync(row, Wanted.Inspected, cancellationToken));
            case OrderKind.Describe: return Report(await host.WantAsync(row, Wanted.Unchanged, cancellationToken));
            case OrderKind.Load: return Report(await host.WantAsync(row, Wanted.Loaded, cancellationToken));
            case OrderKind.Unload: return Report(await host.WantAsync(row, Wanted.Unloaded, cancellationToken));
            case OrderKind.Connect: return await ConnectAsync(host, row, order, cancellationToken);
        }
        await (order.Kind switch
        {
            OrderKind.Check => host.CheckAsync(row, cancellationToken),
            // The worker signs what it answered before the stream ends.
            OrderKind.Disconnect => CloseAsync(order.Connection!, finishes: true, cancellationToken),
            // A host that does not hear this keeps the memory until it ends.
            OrderKind.Reject => TryAsync(host.WantAsync(row, Wanted.Rejected, cancellationToken), cancellationToken),
            OrderKind.Digest => Backoff.UntilAsync(() => TryDigestAsync(host, row, order, cancellationToken), MaxDigestPause, time, cancellationToken),
            OrderKind.Follow => FollowAsync(host, row, order, cancellationToken),
            _ => PauseAsync(order, cancellationToken),
        });
        return new(row.Id, order);

        Reported Report(ExpertStatus status) => new(row.Id, order, status with { Id = row.Id.Name });
    }

    private async Task FollowAsync(IReplicaHost host, Replica row, Order order, CancellationToken cancellationToken)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task> ends = [host.FollowAsync(row, over.Token), PauseAsync(order, over.Token)];
        if (row.Move is { Report: not null } move)
            ends.Add(Task.WhenAll(host.FollowAsync(row.On(move), over.Token), Task.Delay(MinMovePause, time, over.Token)));
        await Task.WhenAny(ends);
        over.Cancel();
    }

    private async Task PauseAsync(Order order, CancellationToken cancellationToken)
    {
        if (order.Sleeps && order.Pause > TimeSpan.Zero)
            await options.Awake().WaitAsync(IdlePace.MaxWithoutStream, time, cancellationToken).ConfigureAwait(Quietly);
        await Task.Delay(order.Pause, time, cancellationToken).ConfigureAwait(Quietly);
    }

    private async Task<OrderEnded> ConnectAsync(IReplicaHost host, Replica row, Order order, CancellationToken cancellationToken)
    {
        if (row is { Connection: null, IsReference: false } && await FindFaultAsync(host, row, cancellationToken) is { } reason)
            return new Rejected(row.Id, order, reason);
        var connection = await host.ConnectAsync(row, cancellationToken);
        if (row is { IsJoined: true, Spec.ListedBy: null })
            standings?.OnDeclared(row.Id, row.Report!.Model!.Digest);
        return new Connected(row.Id, order, connection);
    }

    /// <returns>Why the router cannot use a replica that is loaded; null: it can.</returns>
    private async Task<string?> FindFaultAsync(IReplicaHost host, Replica row, CancellationToken cancellationToken)
    {
        try
        {
            await host.FetchAsync(row, ModelPart.Tokenizer, cancellationToken);
        }
        catch (InvalidDataException fault)
        {
            return $"Its tokenizer cannot be used. {fault.Message}";
        }
        if (row.Card!.Digest is not null && ModelTraits.Of(row.Card) is var traits)
            await WhileAsync(
                table => table.Groups.Compared.Any(id => table.Find(id) is { Digest: null } own && ModelTraits.Of(own.Card!) == traits), DigestWait, cancellationToken);
        return row.HasTokenizer ? null : "Its machine names no tokenizer.";
    }

    private async Task WhileAsync(Func<ReplicaSnapshot, bool> isPending, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
        for (var table = now(); isPending(table) && !deadline.Token.IsCancellationRequested; table = now())
            await table.Replaced.WaitAsync(deadline.Token).ConfigureAwait(Quietly);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>The replica may have another host by the next attempt.</summary>
    private async Task<bool> TryDigestAsync(IReplicaHost host, Replica row, Order order, CancellationToken cancellationToken)
    {
        var digest = "";
        try
        {
            digest = await PatientCall.AskAsync(
                () => host.FetchAsync(now().Find(row.Id) ?? row, ModelPart.Digest, cancellationToken), DigestGrace, time, cancellationToken);
        }
        catch (ExpertUnreachableException)
        {
            // The machines' models count as other files until the worker tells.
        }
        post(new DigestRead(row.Id, order, digest));
        return digest.Length > 0;
    }

    private async Task FollowAsync(ReplicaId id, IExpertConnection connection) => post(new ConnectionClosed(id, connection, await connection.Closed));

    private async Task CloseAsync(IExpertConnection connection, bool finishes, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(options.CallTimeout, time, cancellationToken);
        await using (connection)
            await (finishes ? connection.FinishAsync(deadline.Token) : Task.CompletedTask);
    }
}
