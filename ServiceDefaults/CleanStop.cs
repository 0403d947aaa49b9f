using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ServiceDefaults;

/// <summary>
/// A sidecar often stops together with its app, so a background call can fail during a stop. The host only logs such a fault.
/// A fault before the stop still ends the host as a failure.
/// </summary>
public static class CleanStop
{
    public static void AddCleanStop(this IServiceCollection services) =>
        services.AddOptions<HostOptions>().Configure<IHostApplicationLifetime>((host, life) =>
            life.ApplicationStopping.Register(() => host.BackgroundServiceExceptionBehavior = BackgroundServiceExceptionBehavior.Ignore));
}
