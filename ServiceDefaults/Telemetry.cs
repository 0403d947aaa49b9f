using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace ServiceDefaults;

/// <summary>Traces, metrics and logs. They leave the process when <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> names a collector; metrics also for who reads <see cref="MetricsPath"/>.</summary>
internal static class Telemetry
{
    /// <summary>Meters and activity sources of the mesh's own parts are named <c>Mesh.Something</c>.</summary>
    private const string Own = "Mesh.*";

    /// <summary>Where Prometheus reads the metrics.</summary>
    public const string MetricsPath = "/metrics";

    /// <summary>Levels that any other configuration overrides: a line for every request would drown what people look for.</summary>
    private static readonly Dictionary<string, string?> Levels = new()
    {
        ["Logging:LogLevel:Default"] = "Information",
        ["Logging:LogLevel:Microsoft.AspNetCore"] = "Warning",
        ["Logging:LogLevel:Microsoft.AspNetCore.Server.Kestrel"] = "Error",
        ["Logging:LogLevel:System.Net.Http.HttpClient"] = "Warning",
        ["Logging:LogLevel:Polly"] = "Warning",
        // It warns with a stack trace of every request for an app that is still starting. The router logs an outage once.
        ["Logging:LogLevel:Yarp"] = "Error",
        // Who asks for the health gets the answer; at a start nobody is ready.
        ["Logging:LogLevel:Microsoft.Extensions.Diagnostics.HealthChecks"] = "Critical",
    };

    private static readonly string[] Polled = [Health.ReadyPath, Health.AlivePath, "/healthz", "/dapr", MetricsPath], Refreshed = ["/console", "/mesh"];

    public static void AddTelemetry(this IHostApplicationBuilder builder, Embedding? embedding)
    {
        builder.Configuration.Sources.Insert(0, new MemoryConfigurationSource { InitialData = Levels });
        // Under a host nobody presses Ctrl+C here, and the host prints the addresses.
        if (builder.Configuration["Mesh:Instance"] is not null)
            builder.Logging.AddFilter("Microsoft.Hosting.Lifetime", LogLevel.Warning);
        builder.Services.TryAddSingleton(TimeProvider.System);
        if (embedding is null)
            builder.Logging.AddConsole(options => options.FormatterName = LogLines.FormatterName).AddConsoleFormatter<LogLines, ConsoleFormatterOptions>();

        var export = !string.IsNullOrWhiteSpace(builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"]);
        if (export)
            builder.Logging.AddOpenTelemetry(logging =>
            {
                logging.IncludeFormattedMessage = true;
                logging.IncludeScopes = true;
            });

        var isMain = embedding?.IsMain ?? true;
        // Nobody knows the port at which such a service would show its metrics.
        if (!isMain && !export)
            return;
        var telemetry = builder.Services.AddOpenTelemetry().WithMetrics(metrics =>
        {
            metrics.AddAspNetCoreInstrumentation().AddHttpClientInstrumentation().AddMeter(Own).AddPrometheusExporter();
            if (isMain)
                metrics.AddRuntimeInstrumentation();
        });
        if (embedding is not null)
            builder.Services.ConfigureOpenTelemetryMeterProvider((services, metrics) => LeaveOutOthers(metrics, services.GetRequiredService<IMeterFactory>(), isMain));
        if (!export)
            return;
        // Spans cost something on every request, so there are none when nobody collects them.
        if (isMain)
            telemetry.WithTracing(tracing => tracing.SetSampler(new ParentBasedSampler(new BackgroundCalls()))
                .AddAspNetCoreInstrumentation(options => options.Filter = context => !IsPolling(context.Request))
                .AddHttpClientInstrumentation().AddSource(builder.Environment.ApplicationName).AddSource(Own));
        telemetry.UseOtlpExporter();
    }

    /// <summary>A listener hears every meter of the process. A meter's scope tells whose it is; one without a scope is the process's.</summary>
    private static void LeaveOutOthers(MeterProviderBuilder metrics, IMeterFactory own, bool isMain) =>
        metrics.AddView(instrument => instrument.Meter.Scope == own || (isMain && instrument.Meter.Scope is null) ? null : MetricStreamConfiguration.Drop);

    /// <summary>Probes, sidecars that ask how the app is, collectors, and pages that refresh themselves.</summary>
    internal static bool IsPolling(HttpRequest request) =>
        Polled.Any(path => request.Path.StartsWithSegments(path)) || HttpMethods.IsGet(request.Method) && Refreshed.Any(path => request.Path.StartsWithSegments(path));
}
