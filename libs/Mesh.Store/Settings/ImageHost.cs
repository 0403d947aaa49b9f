namespace Mesh.Store.Settings;

/// <summary>An entry of <see cref="RouterOptions.ImageHosts"/>.</summary>
/// <param name="Port">Null: the usual port of http or https. A host's other ports often have services that are not meant for the mesh's users.</param>
/// <param name="IsWildcard">It stands for the subdomains of the name.</param>
public sealed record ImageHost(string Name, int? Port, bool IsWildcard)
{
    /// <summary>Null where it is no host.</summary>
    public static ImageHost? Parse(string? entry)
    {
        var isWildcard = entry is ['*', '.', ..];
        var host = isWildcard ? entry![2..] : entry ?? "";
        if (host.AsSpan().ContainsAny(@"/\@?#*") || !Uri.TryCreate($"http://{host}", UriKind.Absolute, out var url) || (isWildcard && url.HostNameType != UriHostNameType.Dns))
            return null;
        return new(url.IdnHost, host.LastIndexOf(':') > host.LastIndexOf(']') ? url.Port : null, isWildcard);
    }

    public bool Matches(Uri url) => (Port is null ? url.IsDefaultPort : url.Port == Port) && (IsWildcard
        ? url.HostNameType == UriHostNameType.Dns && url.IdnHost.EndsWith($".{Name}", StringComparison.OrdinalIgnoreCase)
        : url.IdnHost.Equals(Name, StringComparison.OrdinalIgnoreCase));
}
