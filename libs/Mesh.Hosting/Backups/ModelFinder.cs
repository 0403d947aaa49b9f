using System.Security.Cryptography;
using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;
using Mesh.Platform.Files;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Backups;

/// <summary>Finds the files of a backup's models on this computer. The old paths may be those of another operating system.</summary>
/// <param name="prepared">The folder that becomes the data folder.</param>
/// <param name="folders">Searched by file name.</param>
internal sealed class ModelFinder(Manifest manifest, string data, string prepared, string[] folders, Func<string, string?> variable)
{
    private const int SampleBytes = 256 << 10, Samples = 16, MaxEntries = 100_000;
    public static readonly EnumerationOptions Search = new() { RecurseSubdirectories = true, MaxRecursionDepth = 4 };

    private readonly Dictionary<string, string> _located = [];

    /// <summary>A line for each model that has moved or is missing.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Where the missing files belong.</summary>
    public List<string> Places { get; } = [];

    private ILookup<string, string> Nearby => field ??= folders.Where(Directory.Exists)
        .SelectMany(folder => BestEffort.Try(() => Directory.EnumerateFileSystemEntries(folder, "*", Search).Take(MaxEntries).ToArray()) ?? [])
        .ToLookup(NameOf);

    /// <summary>A former machine of the mesh has copies, named by their hashes.</summary>
    private string[] Fetched => field ??= BestEffort.Try(() => Directory.GetFiles(Path.Combine(data, "joined", "fetched"), "*.gguf")) ?? [];

    /// <summary>The folders that every computer has at a path of its own.</summary>
    public static string[] RootsOf(string data) => [data, Installation.Models, Environment.GetFolderPath(Environment.SpecialFolder.UserProfile)];

    public static IEnumerable<string> PathsOf(ExpertSpec spec) =>
        new[] { spec.ModelPath, spec.DraftModelPath, spec.ProjectorPath }.OfType<string>().Concat(spec.Adapters.Select(adapter => adapter.Path));

    public static bool IsFile(string path) => path is ['/' or '\\', ..] or [_, ':', '/' or '\\', ..];

    public static Dictionary<string, string> FingerprintsOf(IEnumerable<string> paths) =>
        paths.Distinct().Where(IsFile).ToDictionary(path => path, path => FingerprintOf(path) ?? "");

    public ExpertSpec Locate(ExpertSpec spec) => spec with
    {
        ModelPath = Locate(spec.ModelPath),
        DraftModelPath = spec.DraftModelPath is { } draft ? Locate(draft) : null,
        ProjectorPath = spec.ProjectorPath is { } projector ? Locate(projector) : null,
        Adapters = [.. spec.Adapters.Select(adapter => adapter with { Path = Locate(adapter.Path) })],
    };

    /// <returns>Where the file is now, or else where the user should put it. A name stays as it is.</returns>
    public string Locate(string path)
    {
        if (_located.TryGetValue(path, out var known))
            return known;
        if (!IsFile(path))
        {
            if (ModelName.Is(path))
                Notes.Add($"The mesh downloads {path}, unless this computer has it.");
            return _located[path] = path;
        }
        if (RestoredAdapters.Find(prepared, path) is not null)
            return _located[path] = Path.GetFullPath(RestoredAdapters.NameOf(path), data);
        var found = Counterparts(path).FirstOrDefault(other => IsSame(path, other))
            ?? Nearby[NameOf(path)].Concat(Fetched).FirstOrDefault(other => IsSame(path, other));
        var place = _located[path] = found ?? FreePlace(NameOf(path));
        if (found != path)
            Notes.Add(found is null ? $"Missing: {path}. Copy it to {place}." : $"Found {found}.");
        if (found is null)
            Places.Add(place);
        return place;
    }

    /// <returns>The folder's counterpart, if that has all these files.</returns>
    public string? FolderOf(string folder, string[] files) => Counterparts(folder).FirstOrDefault(other => files.All(file =>
        file.StartsWith(folder, StringComparison.Ordinal) && IsSame(file, Below(other, file[folder.Length..]))));

    /// <summary>Whether a mesh can start with an entry of <c>Mesh:Models</c> that is no path.</summary>
    public bool HasNamed(string entry)
    {
        try
        {
            if (ModelName.IsOfStore(entry))
                ModelCatalog.Read(entry, data, variable);
            else
                Locate(entry);
            return true;
        }
        catch (CatalogException fault)
        {
            Notes.Add($"Missing: {entry}. {fault.Message} When that program has it, name it to `mesh serve`.");
            return false;
        }
    }

    private IEnumerable<string> Counterparts(string path) => manifest.Roots.Zip(RootsOf(data))
        .Where(root => root.First.Length > 0 && path.StartsWith(root.First, StringComparison.Ordinal))
        .Select(root => Below(root.Second, path[root.First.Length..])).Append(path).Where(Path.IsPathFullyQualified);

    /// <summary>A file that could not be read at the backup is known only by its path.</summary>
    private bool IsSame(string path, string other) => SplitFile.All(other).All(File.Exists)
        && (manifest.Fingerprints.GetValueOrDefault(path) is { Length: > 0 } wanted ? FingerprintOf(other) == wanted : other == path);

    private string FreePlace(string name)
    {
        var place = Path.Combine(data, "models", name);
        for (var number = 2; File.Exists(place) || _located.ContainsValue(place); number++)
            place = Path.Combine(data, "models", $"{number}", name);
        return place;
    }

    private static string Below(string folder, string rest) => Path.Join([folder, .. rest.Split('/', '\\')]);

    private static string NameOf(string path) => path[(path.AsSpan().LastIndexOfAny('/', '\\') + 1)..];

    /// <summary>Two fine-tunes can share a name and a size. Samples tell them apart without reading many gigabytes.</summary>
    private static string? FingerprintOf(string path) => BestEffort.Try(() =>
    {
        // Opening a pipe would wait for ever.
        if (new FileInfo(path) is not { Exists: true } info || info is { Length: 0, LinkTarget: null })
            return null;
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var sample = new byte[Math.Min(SampleBytes, file.Length)];
        for (var i = 0; i < Samples; i++)
        {
            file.Position = (file.Length - sample.Length) * i / (Samples - 1);
            file.ReadExactly(sample);
            hash.AppendData(sample);
        }
        return $"{file.Length}-{Convert.ToHexStringLower(hash.GetHashAndReset())}";
    });
}
