using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Pools.Experts;
using Mesh.Pools.Retries;

namespace Mesh.Features.Governance.Routing;

/// <summary>
/// Brings this router to the configuration that its node has: settings and quarantine at once, then the experts, gate files and shared models, which take their time; a newer
/// version does not wait for them. A machine that joins or leaves changes the experts alone.
/// </summary>
public sealed partial class ConfigurationFollower(
    IMeshNode node, PoolGovernance governance, GateArtifacts gates, PoolArtifacts pools, ExpertDirectory experts, TimeProvider time,
    ILogger<ConfigurationFollower> log) : BackgroundService
{
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5), LongestRest = TimeSpan.FromSeconds(1);

    /// <summary>What the directory of experts was last given; null: nothing, or it may not have taken it.</summary>
    private Given? _given;

    /// <summary>What the node knows at start holds from the first request on.</summary>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        Apply(node.Configuration?.WithoutMachines());
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            var configuration = node.Configuration?.WithoutMachines();
            Apply(configuration);
            using var superseded = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);
            var work = configuration is null ? Task.CompletedTask : Task.WhenAll(FollowExpertsAsync(configuration, superseded.Token), BringAsync(configuration, superseded.Token));
            var change = WaitForOtherAsync(configuration, stoppingToken);
            await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await superseded.CancelAsync();
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WaitForOtherAsync(MeshConfiguration? configuration, CancellationToken cancellationToken)
    {
        for (var revision = node.Revision; node.Configuration?.WithoutMachines() == configuration;)
            revision = await node.WaitForChangeAsync(revision, cancellationToken);
    }

    /// <summary>Goes on until it is cancelled. Machines that come during one call, or the rest after it, are all in the next.</summary>
    private async Task FollowExpertsAsync(MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        while (true)
        {
            var (revision, started) = (node.Revision, time.GetTimestamp());
            await Backoff.UntilAsync(() => TryAsync(() => GovernAsync(configuration, cancellationToken), cancellationToken), LongestPause, time, cancellationToken);
            // A call costs more with every machine. In a burst of joins, most of the time stays for answers.
            var rest = time.GetElapsedTime(started) * 4;
            await Task.Delay(rest < LongestRest ? rest : LongestRest, time, cancellationToken);
            await node.WaitForChangeAsync(revision, cancellationToken);
        }
    }

    /// <summary>Tries until every file is here.</summary>
    private async Task BringAsync(MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        var named = RoutingSource.PoolsOf(configuration);
        await Backoff.UntilAsync(async () =>
        {
            var done = await BringAsync(gates, configuration.Gates(), configuration, cancellationToken);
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
    private async Task GovernAsync(MeshConfiguration configuration, CancellationToken cancellationToken)
    {
        var (control, tried) = (configuration.Routing.Experts, configuration.Canary?.Routing.Experts.Admitted ?? []);
        // One name is one expert: a candidate that would replace another stands back until it is promoted.
        var brought = tried.Where(t => control.Admitted.All(a => a.Id != t.Id)).ToList();
        var next = new Given(
            new()
            {
                Admitted = [.. control.Admitted, .. brought],
                Removed = [.. control.Removed.Where(r => brought.All(b => b.Id != r))],
                Replicas = control.Replicas,
                Named = control.Named,
                Examples = [.. control.Examples ?? [], .. configuration.Canary?.Routing.Experts.Examples?.Where(e => brought.Exists(b => b.Id == e.Id)) ?? []],
            },
            node.Configuration?.Machines, configuration.Settings);
        ExpertId[] withheld = [.. control.Quarantined, .. brought.Select(spec => spec.Id)];
        if (next == _given)
        {
            await experts.WithholdAsync(withheld, cancellationToken);
            return;
        }
        _given = null;
        var joined = (next.Machines ?? [])
            .SelectMany(m => m.Experts.Select(id => new JoinedExpert(new() { Id = id, ModelPath = ModelSource.OnMachine(m.Name).ModelPath }, m.Own)));
        await experts.GovernAsync(new(next.Experts.Admitted, next.Experts.Removed)
        {
            Joined = [.. joined],
            Withheld = withheld,
            Models = ModelVotes.Of(configuration.Tunings, configuration.EnsembleVoters, next.Machines?.Select(m => m.Name)),
            Voters = configuration.Voters,
            Replicas = (control.Replicas ?? []).ToDictionary(count => count.Id, count => count.Count),
            Examples = next.Experts.Examples!,
            Named = control.Named ?? [],
        }, cancellationToken);
        _given = next;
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

    /// <param name="Machines">Compared by reference: a node keeps its list until a machine changes.</param>
    private sealed record Given(ExpertSettings Experts, IReadOnlyList<Machine>? Machines, VotedSettings Voted);
}
