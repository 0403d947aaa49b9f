using Microsoft.Extensions.Configuration;

namespace ServiceDefaults;

/// <summary>Where the settings of a service say that the other parts of the mesh are. In containers these are names that no proxy knows.</summary>
internal static class PartAddresses
{
    private static readonly string[] Settings =
    [
        "DAPR_HTTP_ENDPOINT", "DAPR_GRPC_ENDPOINT", "Mesh:SelfPrompt:Router",
        "OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_EXPORTER_OTLP_LOGS_ENDPOINT", "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT",
    ];

    /// <summary>Leaves out what is no address: whoever uses a setting refuses it.</summary>
    public static IEnumerable<Uri> Read(IConfiguration configuration)
    {
        var nodes = (configuration["Mesh:Governance:NodeUrls"] ?? "").Split(';').Select(node => node[(node.IndexOf('=') + 1)..]);
        var apps = configuration.GetSection(AppAddresses.Section).GetChildren().Select(app => app.Value);
        foreach (var text in Settings.Select(setting => configuration[setting]).Concat(nodes).Concat(apps))
            if (Uri.TryCreate(text, UriKind.Absolute, out var address))
                yield return address;
    }
}
