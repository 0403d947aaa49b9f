using System.Text.RegularExpressions;

namespace Mesh.Platform.Network;

/// <summary>Reads an origin of any scheme as people paste it: with capitals, a last slash or the scheme's default port.</summary>
public static partial class OriginName
{
    private const int MaxLength = 300;

    /// <summary>The origin as a browser sends it, in lower case; null if the text is no origin.</summary>
    public static string? Normalize(string? text)
    {
        if (text is not { Length: <= MaxLength } || Form().Match(text.Trim().ToLowerInvariant()) is not { Success: true } match)
            return null;
        var origin = match.Groups["origin"].Value;
        if (match.Groups["scheme"].Value is not ("http" or "https"))
            return origin;
        try
        {
            var uri = new Uri(origin);
            return $"{uri.Scheme}://{(uri.HostNameType == UriHostNameType.Dns ? uri.IdnHost : uri.Host)}{(uri.IsDefaultPort ? "" : $":{uri.Port}")}";
        }
        catch (UriFormatException)   // a port beyond 65535, or a name that has no ASCII form
        {
            return null;
        }
    }

    /// <summary>Why the text cannot be an allowed origin; null if it can.</summary>
    public static string? FaultOf(string? text) => text?.Trim() switch
    {
        _ when Normalize(text) is not null => null,
        null or "" => "is empty.",
        var name when name.Equals("null", StringComparison.OrdinalIgnoreCase) => "cannot be 'null': any web page can send that origin from a sandboxed frame.",
        var name when name.Contains('*') => "cannot contain '*': pages that you do not know could then use the mesh. Name each origin in full.",
        _ => "must be one origin, such as https://example.org or app://obsidian.md: a scheme, a host and an optional port, without a path.",
    };

    /// <summary>Desktop apps that show local files send <c>file://</c>, which has no host.</summary>
    [GeneratedRegex(@"^((?<origin>(?<scheme>[a-z][a-z0-9+.-]*)://([\w.+~-]+|\[[0-9a-f:.]+\])(:[0-9]{1,5})?)|(?<origin>file://))/?\z")]
    private static partial Regex Form();
}
