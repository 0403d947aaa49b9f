using Mesh.Hosting.Terminal;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace AppHost.Terminal;

/// <summary>Gives <see cref="StartProgress"/> the health and the addresses of the resources.</summary>
internal sealed class Progress(
    DistributedApplicationModel model, ResourceNotificationService notifications, IConfiguration configuration, Screen screen, MeshNews news, Verbosity verbosity,
    IHostApplicationLifetime life, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan DashboardTimeout = TimeSpan.FromSeconds(30);

    private readonly StartProgress _progress = new(screen, news, verbosity, time);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var resources = model.Processes();
        _progress.SayStarting(resources.Select(resource => resource.Name));
        try
        {
            var starts = resources.Select(resource => (resource.Name, Up: _progress.SayUpAsync(resource.Name, HealthyAsync(resource.Name)))).ToList();
            starts.Add(("dashboard", DashboardAsync(Task.WhenAll(starts.Select(start => start.Up)))));
            await _progress.FollowAsync(starts, Addresses, Dashboard, life.ApplicationStopping);
        }
        catch (OperationCanceledException)
        {
            // Stopped before everything was up.
        }
    }

    /// <summary>The mesh works without it.</summary>
    private async Task DashboardAsync(Task others)
    {
        if (!model.Resources.Any(r => r.Name == Shown.Dashboard))
            return;
        await Task.WhenAny(HealthyAsync(Shown.Dashboard), TimeoutAsync());

        async Task TimeoutAsync()
        {
            await others;
            await Task.Delay(DashboardTimeout, time, life.ApplicationStopping);
        }
    }

    private Task HealthyAsync(string resource) => notifications.WaitForResourceHealthyAsync(resource, WaitBehavior.WaitOnResourceUnavailable, life.ApplicationStopping);

    private IEnumerable<string> Addresses()
    {
        yield return $"  Router:    {Address("router")}";
        if (Dashboard() is { } dashboard)
            yield return $"  Dashboard: {dashboard}";
    }

    private string? Dashboard() => Address(Shown.Dashboard) is { } address ? LoginLink.Publish(address, configuration) : null;

    private string? Address(string resource) =>
        model.Resources.FirstOrDefault(r => r.Name == resource)?.Annotations.OfType<EndpointAnnotation>().FirstOrDefault(e => e.UriScheme == "http")?.AllocatedEndpoint?.UriString;
}
