using Mesh.Contracts.Requests;
using Mesh.Governance.Http;
using Mesh.Store;

namespace Mesh.Features.Batches;

/// <summary>Gives each unfinished batch its next step. Every router does so, and the database keeps them from doing the same work.</summary>
internal sealed partial class BatchScheduler(
    Database database, BatchStore store, BatchValidator validator, LineQueue lines, BatchRunner runner, BatchFinisher finisher,
    IMeshNode node, NodeSleep sleep, IHostApplicationLifetime host, TimeProvider time, ILogger<BatchScheduler> log) : BackgroundService
{
    /// <summary>Of one user. More would only take each other's cache and memory.</summary>
    private const int MaxRunning = 4;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1), FirstPause = TimeSpan.FromSeconds(2);

    private readonly Dictionary<string, Task<bool>> _steps = [];

    /// <summary>For the steps that read or write whole files.</summary>
    private readonly SemaphoreSlim _fileTurns = new(2);

    private volatile TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasLooked;

    public override void Dispose()
    {
        _fileTurns.Dispose();
        base.Dispose();
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        store.Changed += () => _woken.TrySetResult();
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // Lines need no grace: another router, or the next start, runs them.
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, host.ApplicationStopping);
        // The first pause leaves the processor to the start.
        for (var pause = FirstPause; !stop.IsCancellationRequested;)
        {
            await _woken.Task.WaitAsync(pause, time, stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            (_woken, pause) = (new(TaskCreationOptions.RunContinuationsAsynchronously), PollInterval);
            try
            {
                if (await LookAsync(stop.Token))
                    continue;
                // Only another router can make a batch unseen, and that wakes the mesh.
                await Task.WhenAny(database.IsShared ? sleep.Awake : _woken.Task, _woken.Task).WaitAsync(stop.Token);
            }
            catch (Exception fault) when (fault is StateStoreException || stop.IsCancellationRequested)
            {
                // The database tells of its own faults.
            }
        }
        await Task.WhenAll(_steps.Values);
    }

    /// <returns>False: no batch is unfinished.</returns>
    private async Task<bool> LookAsync(CancellationToken stopping)
    {
        foreach (var (id, _) in _steps.Where(step => step.Value.IsCompleted).ToList())
            _steps.Remove(id);
        var (all, now) = (await store.ListUnfinishedAsync(stopping), time.GetUtcNow().UtcTicks);
        if (!_hasLooked && !database.IsShared)
            foreach (var batch in all)
                await lines.EndLeasesAsync(batch.Id, stopping);
        _hasLooked = true;
        var running = all.Where(batch => batch.Status == BatchStatus.InProgress && _steps.ContainsKey(batch.Id)).CountBy(batch => batch.Owner)
            .ToDictionary();
        foreach (var batch in all.Where(batch => !_steps.ContainsKey(batch.Id) && batch.Due <= now))
        {
            var needsModels = batch.IsOpen && now < batch.Deadline;
            if (needsModels && (!node.MaySpeak || node.Refusal is not null
                || (batch.Status == BatchStatus.InProgress && (running[batch.Owner] = running.GetValueOrDefault(batch.Owner) + 1) > MaxRunning)))
                continue;
            _ = WakeAfterAsync(_steps[batch.Id] = Task.Run(() => TryStepAsync(batch, stopping), CancellationToken.None));
        }
        return all.Count > 0;

        async Task WakeAfterAsync(Task<bool> step) => _ = await step && _woken.TrySetResult();
    }

    /// <returns>True: the next step can begin at once.</returns>
    private async Task<bool> TryStepAsync(Batch batch, CancellationToken stopping)
    {
        sleep.Hold();
        try
        {
            await sleep.Renewed;
            return await (batch.Status == BatchStatus.InProgress ? runner.RunAsync(batch, stopping) : WorkOnFilesAsync(batch.Id, stopping));
        }
        catch (Exception fault) when (fault is not StateStoreException && !stopping.IsCancellationRequested)
        {
            if (fault is not ApiException)
                LogDefect(fault, batch.Id);
            await ((Task)store.ChangeAsync(batch.Id, (_, old) => old.Status != batch.Status ? old
                : LineQueue.Pause(old, fault as ApiException ?? ApiErrors.Internal(), time.GetUtcNow().UtcTicks), stopping))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception)
        {
            // The next look, or the next start, tries it again.
        }
        finally
        {
            sleep.Release();
        }
        return false;
    }

    private async Task<bool> WorkOnFilesAsync(string id, CancellationToken stopping)
    {
        await _fileTurns.WaitAsync(stopping);
        try
        {
            var (now, isMine) = (time.GetUtcNow().UtcTicks, false);
            // A claim only saves work. So a lone router makes none, and goes on at once after a kill.
            var batch = await store.ChangeAsync(id, (_, old) => !(isMine = old.Due <= now && old.Status != BatchStatus.InProgress) ? old
                : (old.IsOpen && now >= old.Deadline ? old.Close(BatchStatus.Finalizing, now) : old) with
                {
                    Due = database.IsShared ? now + LineQueue.LeaseTime.Ticks : 0,
                }, stopping);
            if (isMine)
                await (batch!.IsOpen ? validator.ValidateAsync(batch, stopping)
                    : batch.Ended is null ? finisher.FinishAsync(batch, stopping)
                    : finisher.DeleteLinesAsync(id, stopping));
            return isMine;
        }
        finally
        {
            _fileTurns.Release();
        }
    }

    [LoggerMessage(LogLevel.Error, "Failed to work on the batch {Id}. It is tried again.")]
    private partial void LogDefect(Exception fault, string id);
}
