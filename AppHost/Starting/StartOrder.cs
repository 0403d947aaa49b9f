using AppHost.Terminal;
using Aspire.Hosting.Eventing;
using Aspire.Hosting.Lifecycle;
using Mesh.Hosting.Starting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace AppHost.Starting;

/// <summary>Holds governance, the agent and the dashboard back for a <see cref="LateStart"/>.</summary>
internal sealed class StartOrder(
    DistributedApplicationModel model, ResourceNotificationService notifications, IConfiguration configuration, IHostApplicationLifetime life, TimeProvider time)
    : IDistributedApplicationEventingSubscriber
{
    private const string Governance = "governance";

    private static readonly string[] Later = [Governance, "selfprompt", Shown.Dashboard];

    public Task SubscribeAsync(IDistributedApplicationEventing eventing, DistributedApplicationExecutionContext executionContext, CancellationToken cancellationToken)
    {
        var quiet = new Lazy<Task>(WaitUntilQuietAsync);
        eventing.Subscribe<BeforeResourceStartedEvent>((start, _) => IsLater(start.Resource.Name) ? quiet.Value : Task.CompletedTask);
        return Task.CompletedTask;
    }

    private bool IsLater(string resource) => Later.Contains(resource) && !(resource == Governance && LateStart.NeedsGovernanceFirst(configuration));

    private async Task WaitUntilQuietAsync()
    {
        try
        {
            await LateStart.WaitAsync(FirstAsync, time, life.ApplicationStopping);
        }
        catch (OperationCanceledException)
        {
            // AppHost ends without waiting for an interrupted start. Aspire would report a cancelled resource as one that failed, so it stays waiting until then.
            await Task.Delay(LateStart.Limit, time);
        }
    }

    private async Task<int[]> FirstAsync(CancellationToken cancellationToken)
    {
        var first = await Task.WhenAll(model.Resources.OfType<ProjectResource>().Where(service => !Later.Contains(service.Name))
            .Select(service => notifications.WaitForResourceHealthyAsync(service.Name, WaitBehavior.WaitOnResourceUnavailable, cancellationToken)));
        return [.. first.Select(service => service.Snapshot.ProcessId()).OfType<int>()];
    }
}
