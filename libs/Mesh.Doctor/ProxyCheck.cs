using Mesh.Hub;
using Microsoft.Extensions.Configuration;

namespace Mesh.Doctor;

/// <summary>The proxy variables, as .NET reads them. It connects to no proxy, and never shows more of a value than scheme, host and port.</summary>
internal static class ProxyCheck
{
    private static readonly string[] Variables = ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"];
    private static readonly string[] Schemes = ["http", "https", "socks4", "socks4a", "socks5"];

    public static Finding[] Run(IConfiguration settings)
    {
        var given = Variables.Select(Read).Where(variable => variable.Value is not null).Select(variable => (variable.Name, Address: AddressOf(variable.Value!))).ToArray();
        if (given.Length == 0)
            return [Finding.Ok("proxy", "No proxy variable is set.")];
        List<Finding> findings = [.. given.Where(variable => variable.Address is null).Select(variable => Finding.Warning("proxy",
            $"{variable.Name} is not a valid proxy address.", $"Write it as http://HOST:PORT or http://USER:PASSWORD@HOST:PORT. Schemes: {string.Join(", ", Schemes)}."))];
        if (given.Where(variable => variable.Address is not null).ToArray() is not { Length: > 0 } valid)
            return [.. findings];
        var found = $"{string.Join(", ", valid.Select(variable => $"{variable.Name} is {variable.Address}"))}.";
        var hub = HubOf(settings);
        var isProxied = hub is null || (!HttpClient.DefaultProxy.IsBypassed(hub) && HttpClient.DefaultProxy.GetProxy(hub) is not null);
        if (!isProxied && hub!.Scheme == Uri.UriSchemeHttps && valid is [var only] && only.Name.Equals("HTTP_PROXY", StringComparison.OrdinalIgnoreCase))
            findings.Add(Finding.Warning("proxy", $"{found} Downloads use HTTPS, so they bypass it.", "Set HTTPS_PROXY too."));
        else
            findings.Add(Finding.Ok(
                "proxy", $"{found} {(isProxied ? "Downloads use the proxy" : $"Downloads from {hub!.Host} bypass it")}; the mesh's own services never use it."));
        if (Read("NO_PROXY") is (var name, { } direct) && direct.Contains('*'))
            findings.Add(Finding.Warning("proxy", $"{name} has an entry with '*', which .NET ignores.", "Write .example.com for all hosts of a domain."));
        return [.. findings];
    }

    /// <summary>The lower-case name comes first. Settings ignore case, so they cannot tell the two apart.</summary>
    private static (string Name, string? Value) Read(string name) =>
        Array.Find([name.ToLowerInvariant(), name], one => Environment.GetEnvironmentVariable(one) is { Length: > 0 }) is { } set
            ? (set, Environment.GetEnvironmentVariable(set))
            : (name, null);

    /// <returns>Null if it is no address of a proxy.</returns>
    internal static string? AddressOf(string value)
    {
        var (scheme, rest) = value.Trim().Split("://", 2) is [var named, var after] ? (named.ToLowerInvariant(), after) : ("http", value.Trim());
        return Schemes.Contains(scheme) && Uri.TryCreate($"{scheme}://{rest[(rest.LastIndexOf('@') + 1)..]}", UriKind.Absolute, out var url) && url.Host.Length > 0
            ? $"{scheme}://{url.Authority}"
            : null;
    }

    private static Uri? HubOf(IConfiguration settings)
    {
        try
        {
            return HubSettings.From(name => settings[name]).Endpoint;
        }
        catch (HubException)
        {
            return null; // the check of downloads says so
        }
    }
}
