using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Runner.Experts;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Mesh.Runner;

/// <summary>
/// Prepares the catalogue's experts that are not here (<see cref="WorkerOptions.Standby"/>), one after the other while nothing else is loaded, and again those
/// that were here and have left.
/// </summary>
public sealed partial class Standby(
    IExpertLoader loader, ModelRunner host, HubModels hub, ModelRoots roots, MemoryBudget budget, IHardwareSource hardware,
    IConfiguration configuration, IHostEnvironment environment, IOptions<WorkerOptions> options, TimeProvider time, ILogger<Standby> logger) : BackgroundService
{
    /// <summary>The first pause lets experts come up whose actors are placed here from the start.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>For files that another worker downloads, or that people replace.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromMinutes(1);

    private readonly HashSet<ExpertId> _skipped = [];
    private readonly Dictionary<ExpertId, long> _kept = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.Value is not { Standby: true, HostsExperts: true, OnlyFleets: false } || Catalogue() is not { Count: > 0 } catalogue)
            return;
        await hardware.Found.WaitAsync(stoppingToken);
        while (true)
        {
            await Task.Delay(Pause, time, stoppingToken);
            var changed = host.Changed;
            foreach (var spec in catalogue)
                // An expert's other replicas take over its sessions, and this worker may host one of them.
                if (spec is { Replicas: 1, Stages: not > 1 } && !_skipped.Contains(spec.Id) && host.Find(spec.Id) is null && host.IsAtRest)
                    await PrepareAsync(spec, stoppingToken);
            await changed.WaitAsync(PollInterval, time, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PrepareAsync(ExpertSpec wanted, CancellationToken cancellationToken)
    {
        try
        {
            var fetched = HubModels.IsNamed(wanted) ? hub.Find(wanted) : null;
            // The worker that hosts the expert downloads its model.
            if (fetched is null && HubModels.IsNamed(wanted))
                return;
            var (spec, bytes) = roots.Resolve(wanted, fetched);
            spec = spec with { ProjectorPath = ProjectorSearch.Find(wanted, roots, hub).Path, HeadPath = HeadSearch.Find(wanted, roots, hub) };
            // Memory that it does not get now it may get when others have left.
            if (loader.IsPrepared(spec) || bytes > budget.Unused)
                return;
            _kept.Remove(spec.Id);
            if (_kept.Values.Sum() + bytes > options.Value.StandbyBytes)
            {
                _skipped.Add(spec.Id);
                LogNotPrepared(spec.Id, "It does not fit into Mesh:Worker:StandbyBytes.");
                return;
            }
            var started = time.GetTimestamp();
            var kept = await loader.PrepareAsync(spec, budget.BytesFor(spec, bytes), cancellationToken);
            if (kept == 0)
                _skipped.Add(spec.Id);
            else if (budget.TryKeep(spec.Id, kept, () => loader.Forget(spec), Weights.Of(spec, bytes)))
                LogReady(spec.Id, (_kept[spec.Id] = kept) >> 20, time.GetElapsedTime(started).TotalMilliseconds);
            else
                loader.Forget(spec);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (Exception fault)
        {
            // It is refused with this reason once it is asked for.
            _skipped.Add(wanted.Id);
            LogNotPrepared(wanted.Id, fault.Message);
        }
    }

    private IReadOnlyList<ExpertSpec> Catalogue()
    {
        try
        {
            return configuration["Mesh:Models"] is { Length: > 0 } models ? ModelCatalog.Read(models, environment.ContentRootPath) : [];
        }
        catch (CatalogException)
        {
            return []; // said by the model roots
        }
    }

    [LoggerMessage(LogLevel.Debug, "Expert {Expert} is on standby: {MiB} MiB, in {Milliseconds:0} ms")]
    private partial void LogReady(ExpertId expert, long miB, double milliseconds);

    [LoggerMessage(LogLevel.Debug, "Expert {Expert} is not kept on standby: {Reason}")]
    private partial void LogNotPrepared(ExpertId expert, string reason);
}
