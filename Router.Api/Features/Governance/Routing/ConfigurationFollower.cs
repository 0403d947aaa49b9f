using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;

namespace Router.Api.Features.Governance.Routing;

/// <summary>
/// Brings this router to the configuration that its node has: settings and quarantine at once, then the experts, gate files and shared models, which take their time; a newer
/// version does not wait for them.
/// </summary>
internal sealed partial class ConfigurationFollower(
    IMeshNode node, PoolGovernance governance, GateArtifacts gates, PoolArtifacts pools, IExpertDirectory experts, TimeProvider time,
    ILogger<ConfigurationFollower> log) : BackgroundService
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    /// <summary>What the node knows at start holds from the first request on.</summary>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Apply(node.Configuration);
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var revision = node.Revision;
            var configuration = node.Configuration;
            Apply(configuration);
            using var superseded = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            var work = configuration is null ? Task.CompletedTask : BringAsync(configuration, superseded.Token);
            Task change = node.WaitForChangeAsync(revision, stoppingToken);
            await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await superseded.CancelAsync();
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Tries until everything is here.</summary>
    private async Task BringAsync(MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        var named = RoutingSource.PoolsOf(configuration);
        await Backoff.UntilAsync(async () =>
        {
            var done = await TryAsync(() => GovernAsync(configuration, cancellationToken), cancellationToken);
            done &= await BringAsync(gates, configuration.Gates(), configuration, cancellationToken);
            // Every round makes a new shared model, so old ones must go.
            done &= await TryAsync(() => Task.Run(() => pools.KeepOnly(named), cancellationToken), cancellationToken);
            done &= await BringAsync(pools, named, configuration, cancellationToken);
            return done;
        }, LongestPause, time, cancellationToken);
    }

    /// <returns>Whether all are here. Each is used as soon as it is.</returns>
    private async Task<bool> BringAsync<T>(ArtifactCache<T> cache, IEnumerable<string> hashes, MeshConfiguration configuration, CancellationToken cancellationToken)
        where T : class
    {
        var done = true;
        foreach (var hash in hashes.Distinct())
        {
            var isNew = cache.Find(hash) is null;
            done &= await TryAsync(() => cache.EnsureAsync(hash, cancellationToken), cancellationToken);
            if (isNew && cache.Find(hash) is not null)
                Apply(configuration);
        }
        return done;
    }

    private void Apply(MeshConfiguration? configuration)
    {
        // The cache holds only a few, and a pool that comes later needs its gate at once.
        var (earlier, here) = (governance.Decisions.Gates, new Dictionary<string, GateModel>());
        foreach (var hash in configuration?.Gates() ?? [])
            if ((earlier.GetValueOrDefault(hash) ?? gates.Find(hash)) is { } gate)
                here[hash] = gate;
        governance.Apply(new(configuration, here, [.. RoutingSource.PoolsOf(configuration).Where(hash => pools.Find(hash) is not null)]));
    }

    /// <summary>Both sides' experts are loaded; who may vote for whom is the routing's.</summary>
    private Task GovernAsync(MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        var (control, tried) = (configuration.Routing.Experts, configuration.Canary?.Routing.Experts.Admitted ?? []);
        // One name is one expert: a candidate that would replace another stands back until it is promoted.
        var brought = tried.Where(t => control.Admitted.All(a => a.Id != t.Id)).ToList();
        var joined = (configuration.Machines ?? []).SelectMany(m => m.Experts.Select(id => new JoinedExpert(new() { Id = id, ModelPath = MachineModel.Of(m.Name) }, m.Own)));
        return experts.GovernAsync([.. control.Admitted, .. brought], [.. control.Removed.Where(r => brought.All(b => b.Id != r))], cancellationToken, [.. joined]);
    }

    private async Task<bool> TryAsync(Func<Task> step, CancellationToken cancellationToken)
    {
        try
        {
            await step();
            return true;
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            LogBehind(fault.Message);
            return false;
        }
    }

    [LoggerMessage(LogLevel.Warning, "Failed to load part of the configuration, will retry: {Reason}")]
    private partial void LogBehind(string reason);
}
