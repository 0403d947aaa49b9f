using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Mesh.Governance.Members;
using Mesh.Platform.Keys;
using Mesh.Platform.Network;

namespace Mesh.Tool.Machines;

/// <summary>Reads the address and the name that <c>mesh join</c> pairs with.</summary>
internal static partial class JoinTarget
{
    /// <returns><c>host:port</c>, or null if the text is meant as a token. A piece of a token must not be sent to a name server.</returns>
    /// <exception cref="ToolException">It is meant as an address, and is none.</exception>
    public static string? AddressOf(string text)
    {
        if (text.Contains("mesh-join", StringComparison.OrdinalIgnoreCase) || Secrets.AreIn(text) || TokenPiece().IsMatch(text))
            return null;
        var host = !text.StartsWith('[') && IPAddress.TryParse(text, out var ip) && ip.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{text}]" : text;
        var address = host.LastIndexOf(':') > host.LastIndexOf(']') ? host : $"{host}:{MeshPorts.DefaultGateway}";
        if (Address().IsMatch(address) && !text.All(char.IsAsciiDigit) && Uri.TryCreate($"https://{address}", UriKind.Absolute, out var url) && url.Port > 0)
            return address;
        return text.AsSpan().ContainsAny(':', '.')
            ? throw ToolException.Usage($"Invalid address. Write HOST or HOST:PORT, such as 192.168.1.10:{MeshPorts.DefaultGateway}.")
            : null;
    }

    /// <summary>The machine's name that is closest to a host name.</summary>
    public static string NameOf(string host) =>
        string.Concat(NotInName().Replace(host.Split('.')[0].ToLowerInvariant(), "-").Take(Machine.MostNameCharacters)).Trim('-') is { Length: > 0 } name ? name : "machine";

    [GeneratedRegex(@"\A(?:[^.:]{64,}|(?=.*[a-z][A-Z])[^.:]{24,})\z")]
    private static partial Regex TokenPiece();

    [GeneratedRegex(@"\A(?:[A-Za-z0-9][A-Za-z0-9_.-]{0,252}|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}\z")]
    private static partial Regex Address();

    [GeneratedRegex("[^a-z0-9]+")]
    private static partial Regex NotInName();
}
