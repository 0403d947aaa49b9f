using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;

namespace ServiceDefaults;

/// <summary>What every service of the mesh has: telemetry, logs, health, service discovery and resilience. One call each at build and at map time.</summary>
public static class Defaults
{
    /// <summary>
    /// Adds them. Clients of <see cref="IHttpClientFactory"/> find services by name and retry within 30 s. That is wrong for calls that are streams or
    /// turns of an actor: those own their <see cref="System.Net.Http.SocketsHttpHandler"/> and their deadlines.
    /// </summary>
    /// <param name="embedding">Null for a service that is a program of its own.</param>
    public static TBuilder AddServiceDefaults<TBuilder>(this TBuilder builder, Embedding? embedding = null) where TBuilder : IHostApplicationBuilder
    {
        builder.Services.TryAddSingleton(ServiceOutput.ToConsole());
        builder.Services.AddCleanStop();
        builder.AddTelemetry(embedding);
        builder.AddHealth();
        builder.Services.AddServiceDiscovery();
        builder.Services.ConfigureHttpClientDefaults(http =>
        {
            http.AddStandardResilienceHandler();
            http.AddServiceDiscovery();
        });
        return builder;
    }

    /// <summary>Maps <c>/health</c> (every check), <c>/alive</c> (the process answers) and <c>/metrics</c> (for Prometheus).</summary>
    public static WebApplication MapDefaultEndpoints(this WebApplication app)
    {
        var policies = app.Services.GetService<DefaultPolicies>() ?? DefaultPolicies.Anonymous;
        app.MapHealth(policies.Health);
        if (app.Services.GetService<MeterProvider>() is not null)
            policies.Metrics(app.MapPrometheusScrapingEndpoint(Telemetry.MetricsPath));
        return app;
    }
}

/// <summary>Who may call the default endpoints. A service with policies of its own registers one.</summary>
public sealed record DefaultPolicies(Action<IEndpointConventionBuilder> Health, Action<IEndpointConventionBuilder> Metrics)
{
    internal static readonly DefaultPolicies Anonymous = new(health => health.AllowAnonymous(), metrics => metrics.AllowAnonymous());
}
