using System.ComponentModel;
using System.Diagnostics;
using AppHost.Terminal;
using Aspire.Hosting.Eventing;
using Aspire.Hosting.Lifecycle;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace AppHost.Starting;

/// <summary>
/// Router and workers start first. Governance, the agent and the dashboard take seconds of processor time, so they start once the models are loaded and the first
/// requests are answered. They also start when that takes too long: people need them most when something is wrong.
/// </summary>
internal sealed class StartOrder(
    DistributedApplicationModel model, ResourceNotificationService notifications, IConfiguration configuration, IHostApplicationLifetime life, TimeProvider time)
    : IDistributedApplicationEventingSubscriber
{
    private const string Governance = "governance";

    /// <summary>Router and workers are quiet when together they use less than this share of one core.</summary>
    private const double QuietShare = 0.2;

    private static readonly string[] Later = [Governance, "selfprompt", Shown.Dashboard];
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20), Sample = TimeSpan.FromMilliseconds(500);

    public Task SubscribeAsync(IDistributedApplicationEventing eventing, DistributedApplicationExecutionContext executionContext, CancellationToken cancellationToken)
    {
        var quiet = new Lazy<Task>(WaitUntilQuietAsync);
        eventing.Subscribe<BeforeResourceStartedEvent>((start, _) => IsLater(start.Resource.Name) ? quiet.Value : Task.CompletedTask);
        return Task.CompletedTask;
    }

    /// <summary>Where a lost lease halts the mesh, nothing is answered before governance runs.</summary>
    private bool IsLater(string resource) =>
        Later.Contains(resource) && !(resource == Governance && string.Equals(configuration["Mesh:Governance:OnLeaseLost"], "halt", StringComparison.OrdinalIgnoreCase));

    private async Task WaitUntilQuietAsync()
    {
        using var limit = new CancellationTokenSource(Limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, life.ApplicationStopping);
        try
        {
            var first = await Task.WhenAll(model.Resources.OfType<ProjectResource>().Where(service => !Later.Contains(service.Name))
                .Select(service => notifications.WaitForResourceHealthyAsync(service.Name, WaitBehavior.WaitOnResourceUnavailable, either.Token)));
            for (var (before, used) = (TimeSpan.Zero, UsedBy(first)); used - before > Sample * QuietShare; (before, used) = (used, UsedBy(first)))
                await Task.Delay(Sample, time, either.Token);
        }
        catch (OperationCanceledException)
        {
            // AppHost ends without waiting for an interrupted start. Aspire would report a cancelled resource as one that failed, so it stays waiting until then.
            if (life.ApplicationStopping.IsCancellationRequested)
                await Task.Delay(Limit, time);
        }
    }

    private static TimeSpan UsedBy(ResourceEvent[] services) => TimeSpan.FromTicks(services.Sum(service => UsedBy(service).Ticks));

    private static TimeSpan UsedBy(ResourceEvent service)
    {
        try
        {
            using var process = Process.GetProcessById(service.Snapshot.ProcessId() ?? throw new ArgumentException("It has no process."));
            return process.TotalProcessorTime;
        }
        catch (Exception fault) when (fault is ArgumentException or InvalidOperationException or Win32Exception)
        {
            return TimeSpan.Zero;
        }
    }
}
