using System.Net;
using AppHost.Terminal;
using Aspire.Hosting.MeshModels;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace AppHost.Dashboard;

/// <summary>Reads the router's status, models and open proposals for the dashboard. It leaves an idle mesh asleep.</summary>
internal sealed class MeshWatch(
    DistributedApplicationModel model, ResourceNotificationService notifications, RouterAccess access, RouterRow row, ModelRows models,
    IHostApplicationLifetime life, TimeProvider time) : BackgroundService
{
    private const int CallsPerPoll = 3;

    /// <summary>Under a rate limit, the polls take this share of it, and leave the rest to commands.</summary>
    private const double LimitShare = 0.1;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private bool _isSettled;
    private string[] _proposals = [];

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, life.ApplicationStopping);
        var stopping = either.Token;
        try
        {
            // The dashboard starts after the first answers, and nobody could look before.
            if (model.Resources.Any(resource => resource.Name == Shown.Dashboard))
                await notifications.WaitForResourceAsync(Shown.Dashboard, KnownResourceStates.Running, stopping);
            while (true)
                await Task.Delay(await PollAsync(stopping), time, stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The application stops.
        }
    }

    /// <returns>The time until the next poll.</returns>
    private async Task<TimeSpan> PollAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (row.Current?.Snapshot.State?.Text == KnownResourceStates.Running)
                await ReadAsync(access.Router, cancellationToken);
            else
                await ShowUnknownAsync(ModelState.Waiting);
        }
        catch (RouterException fault) when (fault.Status == HttpStatusCode.TooManyRequests)
        {
            // What was shown last is the best guess.
        }
        // Any fault, because one that left this service would stop the whole mesh.
        catch (Exception fault) when (fault is not OperationCanceledException)
        {
            await ShowUnknownAsync(ModelState.Unavailable("Unreachable", fault.Message));
        }
        var allowed = access.Router.RequestsPerMinute is { } limit ? TimeSpan.FromMinutes(CallsPerPoll / (LimitShare * limit)) : TimeSpan.Zero;
        return allowed > PollInterval ? allowed : PollInterval;
    }

    /// <returns>Whether no model is on its way.</returns>
    private async Task<bool> ReadAsync(RouterClient router, CancellationToken cancellationToken)
    {
        // With wait, a sleeping mesh answers when it wakes, or after 25 s.
        var status = await router.GetAsync<RouterStatus>($"/mesh/status?wake=false{(_isSettled ? "&wait=true" : "")}", cancellationToken);
        var list = await router.ListAsync(cancellationToken);
        await models.ShowAsync(list);
        var state = status.Governance switch
        {
            null or { Mesh: null } => MeshState.Ungoverned,
            { Halted: true } => MeshState.Halted,
            _ => MeshState.Running,
        };
        // Shown twice, since governance may hang.
        await row.ShowAsync(state, _proposals);
        await row.ShowAsync(state, _proposals = state == MeshState.Ungoverned ? [] : await ReadProposalsAsync(router, cancellationToken));
        return _isSettled = list.Complete && list.Experts.All(expert => expert.State is not ("loading" or "unknown"));
    }

    /// <summary>None while governance is down, because nobody can vote then.</summary>
    private async Task<string[]> ReadProposalsAsync(RouterClient router, CancellationToken cancellationToken)
    {
        if (!notifications.TryGetCurrentState("governance", out var governance) || governance.Snapshot.HealthStatus != HealthStatus.Healthy)
            return [];
        try
        {
            var open = await router.GetAsync<ProposalList>("/governance/proposals?wake=false&status=open", cancellationToken);
            return [.. open.Proposals.Select(proposal => proposal.Hash)];
        }
        catch (RouterException)
        {
            return [];
        }
    }

    private async Task ShowUnknownAsync(ModelState state)
    {
        _isSettled = false;
        await row.ShowAsync(MeshState.Unknown, _proposals = []);
        await models.ShowAllAsync(state);
    }

    private sealed record ProposalList(Proposal[] Proposals);

    private sealed record Proposal(string Hash);
}
