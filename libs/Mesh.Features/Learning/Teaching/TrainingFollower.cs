using System.Threading.Channels;
using Mesh.Features.Learning.Settings;
using Mesh.Features.Learning.Storage;
using Mesh.Governance.Http;
using Mesh.Pools.Retries;
using Mesh.Store;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Learning.Teaching;

/// <summary>Keeps this router's copy of the examples up to date, and delivers the lessons that are due, also those that a router left when it died.</summary>
public sealed partial class TrainingFollower(
    TrainingSet examples, Trainer trainer, IMeshNode node, NodeSleep sleep, IOptions<LearningOptions> options,
    TimeProvider time, ILogger<TrainingFollower> log)
    : BackgroundService
{
    /// <summary>A sidecar takes its time to start; only a failure that lasts is worth a line.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        examples.Changed += () => _news.Writer.TryWrite(true);
        return Task.WhenAll(RefreshAsync(stoppingToken), DeliverAsync(stoppingToken));
    }

    private async Task RefreshAsync(CancellationToken stoppingToken)
    {
        var worked = time.GetTimestamp();
        await Backoff.UntilAsync(ReadAsync, options.Value.RefreshInterval, time, stoppingToken);
        while (true)
        {
            if (sleep.Awake is { IsCompleted: false } awake && examples.Due is [])
            {
                await awake.WaitAsync(stoppingToken);
                worked = time.GetTimestamp();
            }
            await Task.Delay(options.Value.RefreshInterval, time, stoppingToken);
            await ReadAsync();
        }

        async Task<bool> ReadAsync()
        {
            try
            {
                await examples.RefreshAsync(stoppingToken);
                worked = time.GetTimestamp();
            }
            catch (StateStoreException fault)
            {
                if (time.GetElapsedTime(worked) >= Timeout)
                {
                    LogBehind(fault.Message);
                    worked = time.GetTimestamp();
                }
            }
            _news.Writer.TryWrite(true);
            return examples.IsLoaded;
        }
    }

    private async Task DeliverAsync(CancellationToken stoppingToken)
    {
        var isFailing = false;
        await foreach (var _ in _news.Reader.ReadAllAsync(stoppingToken))
        {
            try
            {
                while (!node.IsHalted && examples.Due is [var lesson, ..])
                    await trainer.DeliverAsync(lesson, stoppingToken);
                isFailing = false;
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                if (!isFailing)
                    LogUndelivered(fault.Message);
                isFailing = true;
            }
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to read feedback from other routers: {Reason}")]
    private partial void LogBehind(string reason);

    [LoggerMessage(LogLevel.Warning, "Failed to send feedback to the swarm, will retry: {Reason}")]
    private partial void LogUndelivered(string reason);
}
