using Mesh.Platform.Files;

namespace Mesh.Hub;

/// <summary>Where the hub is, where its files are kept and who asks: by the variables of Hugging Face's own tools.</summary>
public sealed class HubSettings
{
    private const string Public = "https://huggingface.co";
    private const int LongestToken = 4096;
    private static readonly string[] Paths = ["HF_HOME", "HF_HUB_CACHE", "HUGGINGFACE_HUB_CACHE", "HF_TOKEN_PATH", "XDG_CACHE_HOME"];

    private HubSettings(string cache, Uri endpoint, string? token, bool isOffline) => (Cache, Endpoint, Token, IsOffline) = (cache, endpoint, token, isOffline);

    /// <summary>The folder of everything downloaded.</summary>
    public string Cache { get; }

    public Uri Endpoint { get; }

    public bool IsOffline { get; }

    /// <summary>For the endpoint alone.</summary>
    internal string? Token { get; }

    /// <param name="variable">Of the environment.</param>
    /// <exception cref="HubException">One of them is wrong.</exception>
    public static HubSettings From(Func<string, string?> variable)
    {
        var home = Folder("HF_HOME") ?? Path.Combine(Folder("XDG_CACHE_HOME") ?? Path.Combine(User(), ".cache"), "huggingface");
        var token = Given("HF_TOKEN") ?? Given("HUGGING_FACE_HUB_TOKEN") ?? TokenIn(Folder("HF_TOKEN_PATH") ?? Path.Combine(home, "token"));
        if (token?.AsSpan().IndexOfAnyExceptInRange('!', '~') >= 0)
            throw new HubException(HubFault.Wrong, "The token in HF_TOKEN or HUGGING_FACE_HUB_TOKEN, or in the file HF_TOKEN_PATH, contains invalid characters.");
        var cache = Folder("HF_HUB_CACHE") ?? Folder("HUGGINGFACE_HUB_CACHE") ?? Path.Combine(home, "hub");
        return new(cache, AddressOf(Given("HF_ENDPOINT") ?? Public), token, IsYes(Given("HF_HUB_OFFLINE")));

        string? Given(string name) => variable(name)?.Trim() is { Length: > 0 } value ? value : null;

        string? Folder(string name) => Given(name) is { } path ? FullPath(path) : null;
    }

    /// <summary>The variables that are paths, with the full ones: for a process that runs in another folder.</summary>
    public static IEnumerable<(string Variable, string Path)> FullPaths(Func<string, string?> variable)
    {
        foreach (var name in Paths)
            if (variable(name)?.Trim() is { Length: > 0 } path)
                yield return (name, FullPath(path));
    }

    private static string FullPath(string path) => Path.GetFullPath(path.StartsWith("~/", StringComparison.Ordinal) ? User() + path[1..] : path);

    private static string User() => Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);

    private static bool IsYes(string? given) => given?.ToUpperInvariant() is "1" or "ON" or "YES" or "TRUE";

    private static Uri AddressOf(string given) =>
        Uri.TryCreate(given.TrimEnd('/') + "/", UriKind.Absolute, out var address) && address is { Scheme: "http" or "https", Query: "", UserInfo: "" }
            ? address
            : throw new HubException(HubFault.Wrong, "HF_ENDPOINT must be an address such as https://hub.example, without a user or a query.");

    private static string? TokenIn(string file)
    {
        try
        {
            if (new FileInfo(file) is not { Exists: true, Length: <= LongestToken })
                return null;
            return TextFile.Read(file).Trim() is { Length: > 0 } token ? token : null;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new HubException(HubFault.Wrong, $"The hub's token cannot be read: {fault.Message}");
        }
    }
}
