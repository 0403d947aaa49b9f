using System.ComponentModel.DataAnnotations;

namespace Mesh.Gateway;

/// <summary>Where this worker takes machines in that join. Section <c>Mesh:Gateway</c>.</summary>
public sealed class GatewayOptions
{
    public const string Section = "Mesh:Gateway";

    /// <summary>Address on which machines can join, such as <c>0.0.0.0</c>. Default: all with <c>--lan</c>, else none.</summary>
    public string Address { get; set; } = "";

    /// <summary>Port for joining. AppHost's second worker uses the next.</summary>
    [Range(1, 65535)]
    public int Port { get; set; } = 8443;

    /// <summary>Public <c>host</c> or <c>host:port</c>, if it differs from <c>Mesh__Gateway__Address</c>.</summary>
    public string Host { get; set; } = "";
}
