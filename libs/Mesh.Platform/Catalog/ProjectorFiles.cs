using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>Finds the projector of a model's file. Whether it may be read, and whether it works, is for a worker to say.</summary>
public static class ProjectorFiles
{
    private const int MaxLinks = 8, MaxFiles = 4096;
    private static readonly EnumerationOptions AnyCase = new() { MatchCasing = MatchCasing.CaseInsensitive, IgnoreInaccessible = true };

    /// <summary>Beside it, or in a manifest of Ollama that lists it. Null: there is none.</summary>
    public static string? Of(string model) => Search(model, path => OllamaStore.ProjectorOf(path) ?? Beside(path));

    /// <summary>Whether its header says so.</summary>
    public static bool IsProjector(string path) => ModelFiles.SaysItIsProjector(new(Links.RealPath(path)));

    /// <summary>The one that it names, or else the one beside its model. A catalogue names Ollama's, so no manifest is read.</summary>
    public static string? Of(ExpertSpec spec) => spec.ProjectorPath ?? Search(spec.ModelPath, Beside);

    /// <summary>Link by link: in the hub's cache only the last link has a name and neighbours, and the file itself has neither.</summary>
    internal static string? Search(string model, Func<string, string?> find)
    {
        if (!Path.IsPathFullyQualified(model) || model.Contains('\0'))
            return null;
        try
        {
            for (var links = 0; links <= MaxLinks && File.Exists(model); links++)
            {
                if (find(model) is { } found)
                    return found;
                if (new FileInfo(model).LinkTarget is not { } target)
                    break;
                model = Path.GetFullPath(target, Links.RealPath(Path.GetDirectoryName(model)!));
            }
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or CatalogException)
        {
            // A model in a folder that cannot be listed still serves text.
        }
        return null;
    }

    private static string? Beside(string model) => Beside(model, In);

    /// <param name="find">Gets a folder and the model.</param>
    internal static string? Beside(string model, Func<string, string, string?> find)
    {
        var folder = Path.GetDirectoryName(model)!;
        return find(folder, model)
            ?? (ProjectorChoice.IsQuantisationFolder(Path.GetFileName(folder), model) ? find(Path.GetDirectoryName(folder)!, model) : null);
    }

    private static string? In(string folder, string model) => ProjectorsIn(folder) is { Length: > 0 } projectors
        ? ProjectorChoice.Choose(model, projectors, ModelsIn(folder), path => ModelFiles.PairingOf(new(Links.RealPath(path))))
        : null;

    private static string[] ProjectorsIn(string folder) => [.. Directory.EnumerateFiles(folder, "*mmproj*", AnyCase).Take(MaxFiles)
        .Where(path => ProjectorChoice.HasProjectorName(Path.GetFileName(path)) && !ModelFolder.IsBeingDownloaded(path, new(Links.RealPath(path))))];

    /// <summary>An iterator, because a listing opens its folder at once, even if nobody reads it.</summary>
    private static IEnumerable<string> ModelsIn(string folder)
    {
        foreach (var path in Directory.EnumerateFiles(folder, "*.gguf", AnyCase).Take(MaxFiles))
            if (ModelFiles.HasModelName(Path.GetFileName(path)) && SplitFile.First(path) == path && !ModelFiles.SaysItIsNoModel(new(Links.RealPath(path))))
                yield return path;
    }
}
