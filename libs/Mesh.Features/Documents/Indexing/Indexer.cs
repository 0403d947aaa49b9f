using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Features.Encoders;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Store;

namespace Mesh.Features.Documents.Indexing;

/// <summary>Works through the <see cref="IndexQueue"/>. While models answer, it rests twice as long as it works.</summary>
public sealed partial class Indexer(
    Database database, CollectionStore collections, IndexQueue queue, PassageWriter passages, VectorWriter vectors, ContentStore contents,
    SearchModels encoders, ModelDirectory models, NodeSleep sleep, TimeProvider time, ILogger<Indexer> log) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2), SweepInterval = TimeSpan.FromMinutes(10),
        MaxRest = TimeSpan.FromSeconds(4);

    /// <summary>After the embedder has failed, files are completed without it for so long.</summary>
    private static readonly TimeSpan EmbedderPause = TimeSpan.FromSeconds(30);

    private volatile TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long? _failedAt, _sweptAt;

    /// <summary>The embedder for which the files without its vectors were made due.</summary>
    private string? _requeued;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        collections.Changed += () => _woken.TrySetResult();
        // The first pause leaves the processor to the start.
        for (var hasFailed = false; !stoppingToken.IsCancellationRequested;)
        {
            await Task.WhenAny(_woken.Task, sleep.Awake).WaitAsync(stoppingToken);
            await _woken.Task.WaitAsync(PollInterval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isWoken = _woken.Task.IsCompleted;
            if (isWoken)
                _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
            try
            {
                await WorkAsync(isWoken || hasFailed || database.IsShared || !queue.IsEmpty, stoppingToken);
                hasFailed = false;
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                // The database tells of its own faults.
                if (!hasFailed && fault is not StateStoreException)
                    LogDefect(fault);
                hasFailed = true;
            }
        }
    }

    private async Task WorkAsync(bool mayHaveWork, CancellationToken cancellationToken)
    {
        if (time.GetElapsedTime(_sweptAt ??= time.GetTimestamp()) > SweepInterval)
        {
            await contents.SweepAsync(null, cancellationToken);
            // Another router may have completed files while it saw no embedder.
            (_sweptAt, _requeued) = (null, null);
        }
        while (true)
        {
            var embedder = _failedAt is { } failed && time.GetElapsedTime(failed) < EmbedderPause ? null : encoders.ForPassages();
            if (embedder is not null && embedder.Identity != _requeued)
            {
                await queue.RequeueAsync(embedder.Identity, cancellationToken);
                mayHaveWork = true;
            }
            _requeued = embedder?.Identity;
            if (!mayHaveWork || await queue.TakeAsync(cancellationToken) is not { } job)
                return;
            await RunAsync(job, embedder, cancellationToken);
        }
    }

    private async Task RunAsync(IndexJob job, PassageEmbedder? embedder, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        sleep.Hold();
        try
        {
            if (job.Passages == 0)
                await passages.WriteAsync(job, embedder is not null, cancellationToken);
            else if (!await vectors.WriteSomeAsync(job, embedder, cancellationToken))
                _failedAt = time.GetTimestamp();
            if (models.Ready.Any(peer => peer.Load.LastingSessions > 0))
                await Task.Delay(TimeSpan.FromTicks(Math.Min(2 * time.GetElapsedTime(began).Ticks, MaxRest.Ticks)), time, cancellationToken);
        }
        finally
        {
            sleep.Release();
        }
    }

    [LoggerMessage(LogLevel.Error, "Failed to index a file. It is tried again.")]
    private partial void LogDefect(Exception fault);
}
