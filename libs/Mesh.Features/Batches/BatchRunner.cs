using System.Collections.Concurrent;
using System.Threading.Channels;
using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Store;

namespace Mesh.Features.Batches;

/// <summary>Keeps a model's slots full with a batch's lines.</summary>
internal sealed class BatchRunner(LineQueue queue, SenderCheck senders, ILineRoutes routes, ModelDirectory models, IMeshNode node, TimeProvider time)
{
    /// <summary>Then a line gets its error, so that one which crashes its worker does not do so all day.</summary>
    private const int MaxAttempts = 5;

    /// <summary>So soon it sees a cancellation and new replicas.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>A model that has not answered for so long may lack the memory that another batch's model has.</summary>
    private static readonly TimeSpan TurnTime = TimeSpan.FromMinutes(1);

    /// <summary>The batches that run here, with the time of their last result.</summary>
    private readonly ConcurrentDictionary<string, (string Model, long At)> _progress = [];

    /// <summary>Returns when this router has none of its lines left. If the router stops, they go back to the queue.</summary>
    /// <returns>True: the batch has closed.</returns>
    public async Task<bool> RunAsync(Batch batch, CancellationToken stopping)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var (attempts, running, unsaved) = (Channel.CreateUnbounded<Attempt>(), new Dictionary<int, Task>(), new List<Attempt>());
        var (model, begunAt) = (batch.Model!, time.GetTimestamp());
        var (renewedAt, answeredAt) = (begunAt, begunAt);
        try
        {
            do
            {
                while (attempts.Reader.TryRead(out var ended) && running.Remove(ended.Line.Place))
                    unsaved.Add(ended);
                _progress[batch.Id] = (model, answeredAt = unsaved.Count > 0 ? time.GetTimestamp() : answeredAt);
                // Once its lines have ended, its model is idle, and the other one can be loaded.
                var givesWay = time.GetElapsedTime(begunAt) > TurnTime
                    && _progress.Any(other => other.Value.Model != model && time.GetElapsedTime(other.Value.At) > TurnTime);
                // A paused batch tries one line at a time.
                var width = stopping.IsCancellationRequested || !node.MaySpeak || givesWay ? 0 : batch.Paused is null ? WidthOf(model) : 1;
                var renews = time.GetElapsedTime(renewedAt) > LineQueue.LeaseTime / 4;
                try
                {
                    var (now, lines) = await queue.ExchangeAsync(
                        batch.Id, unsaved, renews ? running.Keys : [], width - running.Count, CancellationToken.None);
                    if (now is not { Status: BatchStatus.InProgress })
                        return true;
                    (batch, unsaved, renewedAt) = (now, [], renews ? time.GetTimestamp() : renewedAt);
                    foreach (var line in lines.Where(line => !running.ContainsKey(line.Place)))
                        (model, running[line.Place]) = (line.Model, Task.Run(async () =>
                            attempts.Writer.TryWrite(await AttemptAsync(now, line, abort.Token)), CancellationToken.None));
                }
                catch (StateStoreException) when (!stopping.IsCancellationRequested)
                {
                    // The results wait here until the database is back.
                    await Task.Delay(PollInterval, time, stopping);
                    continue;
                }
                if (running.Count > 0)
                    await ((Task)attempts.Reader.WaitToReadAsync(CancellationToken.None).AsTask().WaitAsync(PollInterval, time, CancellationToken.None))
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            while (running.Count + unsaved.Count > 0);
            return false;
        }
        finally
        {
            _progress.TryRemove(batch.Id, out _);
            await abort.CancelAsync();
            await Task.WhenAll(running.Values);
        }
    }

    /// <summary>Some lines wait in the model's queue, so that no slot is idle while results are stored, and so that users take turns there.</summary>
    private int WidthOf(string model)
    {
        try
        {
            var limits = models.PoolOf(models.Describe(models.Find(model))).Queue.Limits;
            return limits.MaxConcurrent + Math.Min((limits.MaxConcurrent + 1) / 2, limits.MaxQueued / 4);
        }
        catch (ApiException)
        {
            return 1;
        }
    }

    private async Task<Attempt> AttemptAsync(Batch batch, BatchLine line, CancellationToken cancellationToken)
    {
        try
        {
            var reply = await routes.RunAsync(batch, await senders.IdentifyAsync(batch.Sender, cancellationToken), line, cancellationToken);
            // The other routers go on.
            if (reply.Fault?.Code == ApiErrors.ShuttingDown)
                return new(line);
            var mayBeCause = reply.Fault is { HasBegun: true } or { Kind: ErrorKind.Internal } or { Code: "server_failed" or "search_failed" };
            // The model was there when the file was checked, so it may come back.
            var obstacle = reply.Fault is { Kind: ErrorKind.Busy or ErrorKind.Unavailable } or { Code: "model_not_found" } ? reply.Fault : null;
            return (mayBeCause ? line.Attempts + 1 < MaxAttempts : obstacle is not null)
                ? new(line with { Attempts = line.Attempts + (mayBeCause ? 1 : 0) }, Obstacle: obstacle)
                : new(line, line.ResultOf(reply));
        }
        catch (Exception fault) when (fault is ApiException or StateStoreException || cancellationToken.IsCancellationRequested)
        {
            return new(line, Obstacle: fault as ApiException);
        }
    }
}
