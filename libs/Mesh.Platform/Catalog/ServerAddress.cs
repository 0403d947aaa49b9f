using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;

namespace Mesh.Platform.Catalog;

/// <summary><c>server:URL[?key_env=NAME|?key_file=PATH][#MODEL]</c>. It says where a key is, but never holds one, so it may be logged and stored.</summary>
/// <param name="Url">Ends with a slash, and is the part before <c>v1/</c>.</param>
/// <param name="Model">The only model to use; null for all.</param>
public sealed record ServerAddress(Uri Url, string? KeyVariable, string? KeyFile, string? Model)
{
    /// <summary>An API call or a proposal may name only such variables, and only files in that folder of the data. Otherwise it could have any secret sent to a server.</summary>
    public const string KeyPrefix = "MESH_KEY_", KeyFolder = "server-keys";

    private const string KeyRule =
        $"A server that is added at run time takes its key from a variable that begins with {KeyPrefix}, or from a file in the data folder's '{KeyFolder}', named without a path.";

    private const string Variable = "key_env=", File = "key_file=";
    private const int MaxLength = 1024;

    /// <summary>Whether it keeps to <see cref="KeyRule"/>.</summary>
    private bool KeepsKeyRule => KeyVariable?.StartsWith(KeyPrefix, StringComparison.Ordinal) != false
        && (KeyFile is null || (char.IsAsciiLetterOrDigit(KeyFile[0]) && KeyFile.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')));

    /// <summary>Its name where people give none.</summary>
    public ExpertId Id => ExpertId.FromText(Url.Authority + Url.AbsolutePath) is var server && Model is null ? server : ServerNames.IdOf(server, Model!);

    public static bool Is(string entry) => new ModelSource(entry).Kind == SourceKind.Server;

    /// <param name="entry">It begins with <c>server:</c>.</param>
    /// <exception cref="CatalogException">It is malformed. The message does not repeat it, because it may hold a key.</exception>
    public static ServerAddress Parse(string entry)
    {
        var source = new ModelSource(entry);
        var parts = source.Server.ModelPath[ModelSource.ServerPrefix.Length..].Trim().Split('?', 2);
        var given = parts[0].Contains("://", StringComparison.Ordinal) ? parts[0] : $"http://{parts[0]}";
        if (entry.Length > MaxLength || entry.Any(char.IsControl) || !Uri.TryCreate(given, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https")
            || url.Host is "http" or "https" || parts[0].All(char.IsAsciiDigit))
            throw new CatalogException("A server's address is not valid. Write it like server:http://localhost:11434.");
        var (variable, file) = (ValueOf(Variable), ValueOf(File));
        if (url.UserInfo.Length > 0 || (parts.Length > 1 && file is null && variable?.All(c => char.IsAsciiLetterOrDigit(c) || c == '_') != true))
            throw new CatalogException($"A server's address must not hold a key or other parameters. Say where its key is, with ?{Variable}VARIABLE or ?{File}PATH.");
        if (source.ServerModel is { Length: 0 or > ServerListing.MaxNameLength })
            throw new CatalogException($"The model after '#' in a server's address must have 1 to {ServerListing.MaxNameLength} characters.");
        // People copy the address from a client's settings, or from the line that says where the server listens.
        var path = url.AbsolutePath.TrimEnd('/');
        var root = new UriBuilder(url)
        {
            Host = url.Host is "0.0.0.0" or "[::]" ? "localhost" : url.Host,
            Path = (path.EndsWith("/v1", StringComparison.Ordinal) ? path[..^"/v1".Length] : path) + "/",
        };
        return new(root.Uri, variable, file, source.ServerModel);

        string? ValueOf(string name) =>
            parts is [_, var query] && query.Length > name.Length && query.StartsWith(name, StringComparison.Ordinal) && !query.Contains('&') ? query[name.Length..] : null;
    }

    /// <summary>Null if it is malformed. Earlier releases stored any text as a model's path.</summary>
    public static ServerAddress? OrNull(string entry) => FaultOf(entry, isAtRunTime: false) is null ? Parse(entry) : null;

    /// <summary>Why a server cannot be added as this expert, in sentences; null if it can, or if it is no server.</summary>
    /// <param name="isAtRunTime"><see cref="KeyRule"/> applies.</param>
    public static string? FaultOf(ExpertSpec spec, bool isAtRunTime)
    {
        var isPlain = spec is { Replicas: 1, KeepAlive: null, ThinksUnasked: null }
            && spec == new ExpertSpec { Id = spec.Id, ModelPath = spec.ModelPath, Description = spec.Description };
        return !Is(spec.ModelPath) ? null
            : FaultOf(spec.ModelPath, isAtRunTime)
                ?? (isPlain ? null : "A server takes only a name, aliases, a description, examples and a race. Set everything else at the server.");
    }

    /// <summary>The same for an address alone.</summary>
    public static string? FaultOf(string entry, bool isAtRunTime)
    {
        try
        {
            return !Parse(entry).KeepsKeyRule && isAtRunTime ? KeyRule : null;
        }
        catch (CatalogException fault)
        {
            return fault.Message;
        }
    }

    /// <summary>The same with an absolute <see cref="KeyFile"/>.</summary>
    public ServerAddress From(string folder) => KeyFile is null ? this : this with { KeyFile = Path.GetFullPath(KeyFile, folder) };

    public override string ToString() => ModelSource.ServerPrefix + Url.AbsoluteUri.TrimEnd('/')
        + (KeyVariable is not null ? $"?{Variable}{KeyVariable}" : KeyFile is not null ? $"?{File}{KeyFile}" : "") + (Model is null ? "" : $"#{Model}");
}
