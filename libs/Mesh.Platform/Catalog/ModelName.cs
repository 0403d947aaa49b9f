using Mesh.Contracts.Experts;

namespace Mesh.Platform.Catalog;

/// <summary>Models that <c>Mesh:Models</c> names instead of giving their paths. No drive of Windows has a name of more than one letter, so no path begins like this.</summary>
public static class ModelName
{
    /// <summary>Before a model of the hub: <c>hf:OWNER/REPO</c>.</summary>
    public const string Hub = ModelSource.HubPrefix;

    /// <summary>Before a named mesh of such models: <c>preset:NAME</c>.</summary>
    public const string Preset = "preset:";

    /// <summary>Before the models of these programs: see <see cref="ModelStores"/>.</summary>
    public const string Ollama = "ollama:", LmStudio = "lmstudio:";

    public static bool IsOfStore(string entry) => entry.StartsWith(Ollama, StringComparison.OrdinalIgnoreCase) || entry.StartsWith(LmStudio, StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether it names models to download.</summary>
    public static bool Is(string entry) => IsOfHub(entry) || IsOfPreset(entry);

    public static bool IsOfHub(string entry) => new ModelSource(entry).Kind == SourceKind.Hub;

    public static bool IsOfPreset(string entry) => entry.StartsWith(Preset, StringComparison.OrdinalIgnoreCase);

    /// <summary><c>workers:</c> on a router means what its workers' own setting names.</summary>
    public static bool IsOfWorkers(string? models) => string.Equals(models?.Trim(), "workers:", StringComparison.OrdinalIgnoreCase);

    /// <summary>The name of the hub's model that an entry means, or else its path. A folder that is called like the hub's host stays a folder.</summary>
    /// <param name="path">What the entry would be as a path.</param>
    /// <exception cref="CatalogException">It is an address, but not of a model of the hub.</exception>
    internal static string OfEntry(string entry, string path, string? endpoint) =>
        IsOfHub(entry) || (HubAddress.Is(entry, endpoint) && !Path.Exists(path)) ? HubAddress.ToName(entry, endpoint) : path;

    /// <summary>What an expert is called after: the file. Where the name of a hub's model does not say it, the repository and what follows it.</summary>
    internal static string ExpertOf(string path)
    {
        if (!IsOfHub(path) || ModelFiles.IsGguf(path))
            return Path.GetFileNameWithoutExtension(path);
        return path[(path.IndexOf('/') + 1)..].Replace("-GGUF", "", StringComparison.OrdinalIgnoreCase);
    }
}
