using System.Text.RegularExpressions;

namespace Mesh.Platform.Catalog;

/// <summary>Turns an address of the hub, as people paste it from a browser or from another tool, or a short name, into the <c>hf:</c> name that it means.</summary>
public static partial class HubAddress
{
    /// <summary>The variable that names another hub, such as a mirror.</summary>
    public const string EndpointVariable = "HF_ENDPOINT";

    private const int MaxLength = 4096;
    private const string FileInfoQuery = "show_file_info=";
    private static readonly string[] PublicHosts = ["huggingface.co", "hf.co", "www.huggingface.co", "www.hf.co"];

    /// <summary>Whether it is a short name or an address, of the hub or not, and no path.</summary>
    /// <param name="endpoint">The value of <see cref="EndpointVariable"/>.</param>
    public static bool Is(string text, string? endpoint) =>
        SuggestedModel.Named(text) is not null || (!ModelName.IsOfStore(text) && (Scheme().IsMatch(text) || BelowHub(text, endpoint) is not null));

    /// <returns>The name; a text that is no address stays as it is.</returns>
    /// <inheritdoc cref="Is"/>
    /// <exception cref="CatalogException">It is the address of another site, or of no model.</exception>
    public static string ToName(string text, string? endpoint)
    {
        if (SuggestedModel.Named(text) is { } suggested)
            return suggested.Source;
        if (!Is(text, endpoint))
            return text;
        if (text.Length > MaxLength)
            throw new CatalogException($"An address of the hub has at most {MaxLength} characters; this one has {text.Length}.");
        var scheme = Scheme().Match(text);
        var parts = text[scheme.Length..].Trim().Split('#')[0].Split('?', 2);
        // A password or a query may be a secret.
        var shown = scheme.Value + parts[0][(parts[0].Split('/')[0].LastIndexOf('@') + 1)..];
        var isPage = !scheme.Groups["own"].Success;
        var path = !isPage ? parts[0] : BelowHub(parts[0], endpoint) ?? throw new CatalogException(
            $"'{shown}' is not an address of the hub. For a mirror of the hub, set {EndpointVariable}. Otherwise download the GGUF file and give its path. "
            + "For a running server such as Ollama, write server:URL.");
        var steps = path.Split('/', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString).ToArray();
        if (steps is ["models", _, _, ..])
            steps = steps[1..];
        if (steps is not [not ("datasets" or "spaces" or "collections"), _, ..])
            throw new CatalogException($"'{shown}' is not the address of a model. Copy the address of its repository, or of a GGUF file in it.");
        var opened = parts.Skip(1).SelectMany(query => query.Split('&')).FirstOrDefault(field => field.StartsWith(FileInfoQuery, StringComparison.Ordinal));
        return NameOf(steps[0], steps[1], steps[2..], isPage, opened is null ? "" : Uri.UnescapeDataString(opened[FileInfoQuery.Length..].Replace('+', ' ')));
    }

    /// <param name="last">The repository's own name, and what other tools put after it: <c>@REVISION</c>, <c>:QUANT</c> or <c>:FILE.gguf</c>.</param>
    /// <param name="opened">The file whose details the page shows, or empty.</param>
    private static string NameOf(string owner, string last, string[] rest, bool isPage, string opened)
    {
        var named = Repository().Match(last).Groups;
        var (revision, tag, mayBeFolder) = (named["revision"].Value, named["tag"].Value, !isPage);
        if (rest is ["tree" or "blob" or "resolve" or "raw", _, ..])
        {
            var steps = rest is [_, "refs", "pr", _, ..] ? 4 : 2;
            (revision, mayBeFolder, rest) = (string.Join('/', rest[1..steps]), rest[0] == "tree", rest[steps..]);
        }
        var path = ModelFiles.IsGguf(opened) ? opened : ModelFiles.IsGguf(tag) ? tag : string.Join('/', rest);
        var name = $"{ModelName.Hub}{owner}/{named["name"].Value}{(revision is "" or "main" ? "" : $"@{Uri.EscapeDataString(revision)}")}";
        return path.Length > 0 ? $"{name}/{path}{(mayBeFolder && !ModelFiles.IsGguf(path) ? "/" : "")}"
            : tag is "" or "latest" ? name
            : $"{name}:{tag}";
    }

    /// <param name="address">Without its scheme.</param>
    /// <returns>What follows the hub's own address; null: it is another site's.</returns>
    private static string? BelowHub(string address, string? endpoint)
    {
        var own = Uri.TryCreate(endpoint?.Trim(), UriKind.Absolute, out var uri) && uri.Authority.Length > 0 ? uri.Authority + uri.AbsolutePath.TrimEnd('/') : null;
        var hub = PublicHosts.Prepend(own).FirstOrDefault(host => host is not null && address.StartsWith(host + "/", StringComparison.OrdinalIgnoreCase));
        return hub is null ? null : address[hub.Length..];
    }

    [GeneratedRegex(@"^((hf:)?https?|(?<own>hf|huggingface))://", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Scheme();

    [GeneratedRegex(@"^(?<name>[^@:]*?)(\.git)?(@(?<revision>[^:]*))?(:(?<tag>.*))?\z", RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Repository();
}
