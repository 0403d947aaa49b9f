using Mesh.Platform.Network;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ServiceDefaults;

/// <summary>What a service gets from <c>mesh serve</c>, which owns the process: its signals, its console and its exit code.</summary>
/// <param name="Settings">They win over the environment. Names have <c>:</c> between their sections.</param>
/// <param name="IsMain">The one service of a process that collects what belongs to the whole process: traces, and the runtime's metrics.</param>
public sealed record Embedding(IReadOnlyDictionary<string, string?> Settings, ServiceOutput Output, bool IsMain)
{
    /// <summary>Only for a router that serves other devices.</summary>
    public NetworkEndpoint? Network { get; init; }

    /// <summary>Gives a host these settings and this output, and takes its signals away.</summary>
    public void Apply(IHostApplicationBuilder builder)
    {
        if (Network is not null)
            builder.Services.AddSingleton(Network);
        builder.Configuration.AddInMemoryCollection(Settings);
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<ILoggerProvider>(services => new LogLines.Provider(new(services.GetRequiredService<TimeProvider>()), Output))
            .AddSingleton<IHostLifetime, CallersLifetime>();
    }
}
