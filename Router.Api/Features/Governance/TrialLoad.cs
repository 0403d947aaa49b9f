using Mesh.Contracts.Experts;
using Mesh.Governance.Http;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;
using Router.Api.Features.Governance.Routing;

namespace Router.Api.Features.Governance;

/// <summary>Has the expert that a canary admits loaded once, also if others must make room. Nobody can ask for it by name before it is promoted.</summary>
internal sealed class TrialLoad(IMeshNode node, PoolGovernance governance, IExpertDirectory experts, Residency residency, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private volatile TrialProgress _now = new("");

    public TrialProgress Of(string proposal) => _now is var now && now.Proposal == proposal ? now : new(proposal);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (true)
        {
            var revision = node.Revision;
            if (node.Configuration?.Canary is not { } canary || Of(canary.Proposal).HasLoaded)
                await node.WaitForChangeAsync(revision, stoppingToken);
            else if (governance.Decisions is { Brought: { } spec } decisions && decisions.Configuration!.Canary!.Proposal == canary.Proposal)
                await LoadAsync(canary.Proposal, spec, stoppingToken);
            else
                await Task.Delay(Pause, time, stoppingToken);
        }
    }

    private async Task LoadAsync(string proposal, ExpertSpec spec, CancellationToken cancellationToken)
    {
        Hold? hold = null;
        try
        {
            for (_now = Of(proposal); !_now.HasLoaded && node.Configuration?.Canary?.Proposal == proposal;)
            {
                // Until the registry has followed, the name may still be that of the catalogue's expert.
                var status = experts.SpecOf(spec.Id) == spec ? experts.List().FirstOrDefault(e => e.Id == spec.Id) : null;
                if (status is { State: ExpertState.Unloaded, Model: not null } && node.MaySpeak)
                    hold ??= residency.Hold([spec.Id], 0, null);
                var began = time.GetTimestamp();
                await Task.Delay(Pause, time, cancellationToken);
                var download = status is { IsDownloading: true } ? time.GetElapsedTime(began) : TimeSpan.Zero;
                _now = new(proposal, status?.State == ExpertState.Ready, _now.Download + download);
            }
        }
        finally
        {
            hold?.Dispose();
        }
    }
}

/// <summary>How far the expert of a proposal has come.</summary>
/// <param name="HasLoaded">It was ready. It may have been unloaded since.</param>
/// <param name="Download">How long it was being downloaded.</param>
internal sealed record TrialProgress(string Proposal, bool HasLoaded = false, TimeSpan Download = default);
