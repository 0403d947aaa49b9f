using Mesh.Contracts.Experts;
using Mesh.Features.Governance.Routing;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Mesh.Pools.Replicas;

namespace Mesh.Features.Governance;

/// <summary>Has the expert that a canary admits loaded once, also if others must make room. Nobody can ask for it by name before it is promoted.</summary>
public sealed class TrialLoad(
    IMeshNode node, PoolGovernance governance, ExpertDirectory experts, ModelDirectory models, Residency residency, TimeProvider time) : BackgroundService
{
    private volatile TrialProgress _now = new("");

    public TrialProgress Of(string proposal) => _now is var now && now.Proposal == proposal ? now : new(proposal);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var change = governance.WaitForChangeAsync(stoppingToken);
            if (node.Configuration?.Canary is { } canary && !Of(canary.Proposal).HasLoaded
                && governance.Decisions is { Brought: { } spec } decisions && decisions.Configuration!.Canary!.Proposal == canary.Proposal)
                await LoadAsync(canary.Proposal, spec, stoppingToken);
            await change;
        }
    }

    private async Task LoadAsync(string proposal, ExpertSpec spec, CancellationToken cancellationToken)
    {
        Hold? hold = null;
        ExpertId? held = null;
        using var demand = models.WorkerDemand.Begin();
        try
        {
            for (_now = Of(proposal); ;)
            {
                var change = governance.WaitForChangeAsync(cancellationToken);
                // Until the table has followed, the name may still be that of the catalogue's expert.
                var status = experts.Now.Find(new(spec.Id)) is { } row && row.Spec == spec ? Loadable(row).Status : null;
                _now = _now with { HasLoaded = status is { State: ExpertState.Ready } or { Server.Fault: null } };
                if (_now.HasLoaded || node.Configuration?.Canary?.Proposal != proposal)
                    return;
                if (status is { State: ExpertState.Unloaded, Model: not null, IsParked: false } && node.MaySpeak && held != status.Id)
                    (hold, held) = (residency.Hold([status.Id], 0, null, hold), status.Id);
                var began = time.GetTimestamp();
                await change;
                if (status is { IsDownloading: true })
                    _now = _now with { Download = _now.Download + time.GetElapsedTime(began) };
            }
        }
        finally
        {
            hold?.Dispose();
        }
    }

    /// <summary>A parked expert is tried on a fleet's worker.</summary>
    private Replica Loadable(Replica row) => !row.IsParked ? row : experts.Now.Own
        .Where(other => other.Expert == row.Expert && other is { FleetWorker: not null, Status.State: not (ExpertState.Unreachable or ExpertState.Draining) })
        .MaxBy(other => other.State == ReplicaState.Ready) ?? row;
}

/// <summary>How far the expert of a proposal has come.</summary>
/// <param name="HasLoaded">It was ready. It may have been unloaded since.</param>
/// <param name="Download">How long it was being downloaded.</param>
public sealed record TrialProgress(string Proposal, bool HasLoaded = false, TimeSpan Download = default);
