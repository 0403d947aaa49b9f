using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>The experts of a folder: the models that lie in it, or, where it has none, those in the folders below it.</summary>
internal sealed class ModelFolder
{
    private const int MaxDepth = 8;
    private const int MaxEntries = 100_000;
    private const int MaxModelsBelow = 1024;
    private const string Snapshots = "snapshots", CachePrefix = "models--";
    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = FileAttributes.None, IgnoreInaccessible = true };

    private readonly string _root;
    private readonly HashSet<string> _seen = [];
    private int _entries;

    private ModelFolder(string root) => _root = root;

    /// <exception cref="CatalogException">It has no model, or too much to search.</exception>
    public static IReadOnlyList<ExpertSpec> Read(string folder)
    {
        try
        {
            var search = new ModelFolder(folder);
            var files = Directory.GetFiles(folder);
            // Upper-case extensions come last, so they change no other expert's name or place.
            ExpertSpec[] own = [.. search.ModelsOf(files).OrderBy(f => !f.EndsWith(".gguf", StringComparison.Ordinal)).Select(ModelCatalog.FromFile)];
            return own.Length > 0 ? own : search.Named(search.Below()) is { Length: > 0 } below ? below : throw new CatalogException(
                $"The folder '{folder}' holds no .gguf file that is a model, and neither do the folders up to {MaxDepth} levels below it. " +
                "Projectors, draft heads, importance matrices, adapters, hidden files and partial downloads do not count.")
            { IsEmpty = true };
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            throw new CatalogException($"The folder '{folder}' cannot be read: {fault.Message}");
        }
    }

    /// <summary>The models in the folder and in all folders below it.</summary>
    /// <exception cref="CatalogException">It is too much to search.</exception>
    public static IReadOnlyList<string> FilesBelow(string folder) => new ModelFolder(folder).Below();

    /// <summary>The folders below that hold models which <see cref="Read"/> leaves out; none if they are too much to search.</summary>
    public static IReadOnlyList<string> LeftOut(string folder)
    {
        try
        {
            var search = new ModelFolder(folder);
            return !search.ModelsOf(Directory.GetFiles(folder)).Any() ? []
                : [.. search.Below().Select(search.Relative).Where(path => path.Contains('/')).Select(path => path[..path.LastIndexOf('/')]).Distinct()];
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or CatalogException)
        {
            return [];
        }
    }

    /// <summary>Level by level, so a model that links lead to as well keeps its shortest path.</summary>
    private List<string> Below()
    {
        var (models, level) = (new List<string>(), new List<string> { _root });
        for (var depth = 0; depth <= MaxDepth; depth++)
        {
            var next = new List<string>();
            foreach (var folder in level.Where(f => _seen.Add(Links.RealPath(f))))
            {
                var entries = EntriesOf(folder);
                next.AddRange(MainFirst(folder, entries.OfType<DirectoryInfo>()));
                models.AddRange(ModelsOf(entries.OfType<FileInfo>().Select(f => f.FullName)).Where(m => IsComplete(m) && IsNew(m)));
                if (models.Count > MaxModelsBelow)
                    throw new CatalogException($"The folders below '{_root}' hold more than {MaxModelsBelow} models. Name the folders or files that you want.");
            }
            level = next;
        }
        return [.. models.Order(StringComparer.Ordinal)];
    }

    private FileSystemInfo[] EntriesOf(string folder)
    {
        var entries = new DirectoryInfo(folder).EnumerateFileSystemInfos("*", Everything).Take(MaxEntries + 1 - _entries).ToArray();
        return (_entries += entries.Length) <= MaxEntries
            ? [.. entries.Where(e => !ModelFiles.IsHidden(e.Name))]
            : throw new CatalogException($"The folders below '{_root}' hold more than {MaxEntries:n0} files. Name a folder that is closer to the models.");
    }

    /// <summary>By name; but of the versions in the hub's cache, the one of the main branch comes first.</summary>
    private static IEnumerable<string> MainFirst(string parent, IEnumerable<DirectoryInfo> folders)
    {
        var main = Path.GetFileName(parent) == Snapshots && new FileInfo(Path.Combine(parent, "..", "refs", "main")) is { Exists: true, Length: > 0 and < 100 } file
            ? File.ReadAllText(file.FullName).Trim()
            : null;
        return folders.OrderBy(f => f.Name != main).ThenBy(f => f.Name, StringComparer.Ordinal).Select(f => f.FullName);
    }

    private IEnumerable<string> ModelsOf(IEnumerable<string> files) => files.Where(f => ModelFiles.HasModelName(Relative(f))).Select(SplitFile.First).Distinct()
        .Where(f => new FileInfo(Links.RealPath(f)) is var real && !IsBeingDownloaded(f, real) && !ModelFiles.SaysItIsNoModel(real)).Order(StringComparer.Ordinal);

    /// <summary>aria2 writes into the file itself and keeps a note beside it. Firefox holds the name with an empty file.</summary>
    public static bool IsBeingDownloaded(string path, FileInfo real) => File.Exists(path + ".aria2") || (real is { Exists: true, Length: 0 } && File.Exists(path + ".part"));

    private static bool IsComplete(string model) => SplitFile.All(model).All(part => File.Exists(Links.RealPath(part)));

    /// <summary>Neither another link to a model that was found, nor another version of one in the hub's cache.</summary>
    private bool IsNew(string model)
    {
        var steps = model.Split(Path.DirectorySeparatorChar);
        var at = Array.LastIndexOf(steps, Snapshots);
        var isCached = at > 0 && at < steps.Length - 2 && steps[at - 1].StartsWith(CachePrefix, StringComparison.Ordinal);
        return (!isCached || _seen.Add(string.Join('\0', steps.Where((_, i) => i != at + 1)))) && _seen.Add(Links.RealPath(model));
    }

    /// <summary>Files of one name are told apart by the first folder in which their paths differ, such as the publisher's. A number would depend on their order.</summary>
    private ExpertSpec[] Named(List<string> models)
    {
        var specs = models.Select(ModelCatalog.FromFile).ToArray();
        var namesakes = specs.ToLookup(spec => spec.Id, FoldersOf);
        return [.. specs.Select(spec =>
        {
            var (own, equals) = (FoldersOf(spec), namesakes[spec.Id]);
            var differing = own.Where((name, i) => equals.Any(other => other.ElementAtOrDefault(i) != name)).FirstOrDefault();
            return differing is null ? spec : spec with { Id = ExpertId.FromText($"{differing}-{spec.Id}") };
        })];

        string[] FoldersOf(ExpertSpec spec) => Relative(spec.ModelPath).Replace(CachePrefix, "", StringComparison.Ordinal).Split(["/", "--"], StringSplitOptions.None)[..^1];
    }

    private string Relative(string path) => Path.GetRelativePath(_root, path).Replace(Path.DirectorySeparatorChar, '/');
}
