using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ServiceDefaults;

/// <summary>
/// Background work tries a failed call again, unless it is being stopped: then the fault ends it. A sidecar often goes at the same moment
/// as its app, so the host only logs such a fault. One that comes before the stop ends the host as a failure.
/// </summary>
public static class CleanStop
{
    public static void AddCleanStop(this IServiceCollection services) =>
        services.AddOptions<HostOptions>().Configure<IHostApplicationLifetime>((host, life) =>
            life.ApplicationStopping.Register(() => host.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore));
}
