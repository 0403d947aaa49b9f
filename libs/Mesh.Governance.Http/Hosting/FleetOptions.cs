using Microsoft.Extensions.Configuration;

namespace Mesh.Governance.Http.Hosting;

/// <summary>Makes a router or a worker a replica of a fleet. Section <c>Mesh:Fleet</c>.</summary>
public sealed class FleetOptions
{
    public const string Section = "Mesh:Fleet";

    /// <summary>The fleet's private key. With it, this process is a replica, not a witness.</summary>
    public string KeyFile { get; set; } = "";

    /// <summary>Where a worker of a fleet dials: <c>host:port;host:port</c>.</summary>
    public string Gateways { get; set; } = "";

    public static bool IsReplica(IConfiguration settings) => settings[$"{Section}:{nameof(KeyFile)}"] is { Length: > 0 };
}
