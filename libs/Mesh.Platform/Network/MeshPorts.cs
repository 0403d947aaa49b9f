using System.Net;
using System.Net.Sockets;
using Mesh.Contracts.Settings;

namespace Mesh.Platform.Network;

/// <summary>The ports that settings choose for a mesh on one machine. All its other ports are free ones.</summary>
/// <param name="Router">On loopback.</param>
/// <param name="Grpc">The router's; null: a free one.</param>
/// <param name="Gateway">Where the first worker takes in machines that join, and the next worker one port above.</param>
public sealed record MeshPorts(int Router, int? Grpc, int Gateway)
{
    public const int DefaultGateway = 8443;

    private const int DefaultRouter = 8080;

    private static readonly string[] DashboardAddresses =
        ["ASPNETCORE_URLS", "ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL", "ASPIRE_DASHBOARD_OTLP_HTTP_ENDPOINT_URL", "ASPIRE_RESOURCE_SERVICE_ENDPOINT_URL"];

    /// <param name="valueOf">What a setting was given, or null.</param>
    /// <exception cref="SettingException">One is no port.</exception>
    public static MeshPorts Read(Func<string, string?> valueOf)
    {
        return new(PortOf("Mesh:Port") ?? DefaultRouter, PortOf("Mesh:GrpcPort"), PortOf("Mesh:Gateway:Port") ?? DefaultGateway);

        int? PortOf(string name) => valueOf(name) is not { } port ? null : int.TryParse(port, out var number) && number is > 0 and < 65536
            ? number
            : throw new SettingException($"{name.Replace(":", "__")} is '{port}'; it must be 1 to 65535.");
    }

    /// <summary>Those of Aspire's dashboard, each with the variable that names it.</summary>
    public static IEnumerable<(string Variable, int Port)> OfDashboard(Func<string, string?> valueOf)
    {
        foreach (var name in DashboardAddresses)
            foreach (var address in (valueOf(name) ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
                if (Uri.TryCreate(address, UriKind.Absolute, out var url) && url.Port > 0)
                    yield return (name, url.Port);
    }

    /// <summary>Listens there for a moment.</summary>
    /// <returns><see cref="SocketError.Success"/> if the port is free.</returns>
    public static SocketError Try(IPAddress address, int port)
    {
        try
        {
            using var listener = new TcpListener(address, port);
            listener.Start();
            return SocketError.Success;
        }
        catch (SocketException fault)
        {
            return fault.SocketErrorCode;
        }
    }
}
