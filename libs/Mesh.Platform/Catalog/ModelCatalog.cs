using Mesh.Contracts.Experts;
using Mesh.Contracts.Settings;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>
/// The experts that <c>Mesh:Models</c> names: GGUF files, folders of them, names and addresses of the hub, catalogue files, other servers, and the models of other programs
/// (<see cref="ModelStores"/>), several separated by <c>;</c>.
/// Names are unique; a second file of the same name gets <c>-2</c>, and so on. Order is that of the list, in a folder alphabetical.
/// A file that is named twice is one expert (<see cref="RepeatedFiles"/>).
/// A model in several files (<see cref="SplitFile"/>) is one expert, listed by its first part.
/// A missing <c>.gguf</c> file among others is listed all the same: its worker refuses it with the reason and the mesh runs on without it.
/// </summary>
public static class ModelCatalog
{
    /// <summary>The experts that have files, which leaves out other servers.</summary>
    /// <inheritdoc cref="ReadAll"/>
    public static IReadOnlyList<ExpertSpec> Read(string models, string baseDirectory, Func<string, string?>? variable = null) =>
        [.. ReadAll(models, baseDirectory, variable).Experts.Where(spec => !ServerAddress.Is(spec.ModelPath))];

    /// <param name="variable">Of the environment; null: of this process.</param>
    /// <exception cref="CatalogException">A path does not exist or a catalogue file is malformed: all faults, one a line.</exception>
    public static Catalogue ReadAll(string models, string baseDirectory, Func<string, string?>? variable = null) =>
        ReadEntries(models, baseDirectory, variable ?? Environment.GetEnvironmentVariable, isStart: true);

    /// <summary>For a mesh that runs: a folder may be empty or gone by now, and then it has no experts.</summary>
    /// <inheritdoc cref="ReadAll"/>
    public static Catalogue ReadAgain(string models, string baseDirectory, Func<string, string?>? variable = null) =>
        ReadEntries(models, baseDirectory, variable ?? Environment.GetEnvironmentVariable, isStart: false);

    private static Catalogue ReadEntries(string models, string baseDirectory, Func<string, string?> variable, bool isStart)
    {
        var endpoint = variable(HubAddress.EndpointVariable);
        var specs = new List<ListedExpert>();
        var ensembles = new List<ListedEnsemble>();
        var faults = new List<string>();
        var missing = new List<string>();
        var leftOut = new List<string>();
        var folders = new List<Range>();
        var catalogues = new HashSet<string>();
        foreach (var entry in models.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            if (ModelName.IsOfWorkers(entry))
            {
                faults.Add($"'{entry}' must stand alone, and only a router that is started apart from its workers takes it. Name the models instead.");
                continue;
            }
            if (ModelName.IsOfPreset(entry))
            {
                faults.Add($"'{entry}' is a preset that only AppHost can expand. Name its models (see `mesh models list --presets`) or their catalogue instead.");
                continue;
            }
            try
            {
                var first = specs.Count;
                if (ModelName.IsOfStore(entry))
                {
                    leftOut.AddRange(ModelStores.AddTo(specs, entry, baseDirectory, variable));
                    folders.Add(first..specs.Count);
                    continue;
                }
                if (ServerAddress.Is(entry))
                {
                    var server = ServerAddress.Parse(entry).From(baseDirectory);
                    specs.Add(new(new() { Id = server.Id, ModelPath = server.ToString() }));
                    continue;
                }
                var path = ModelName.OfEntry(entry, Path.GetFullPath(entry, baseDirectory), endpoint);
                if (ModelName.IsOfHub(path))
                    specs.Add(new(FromFile(SplitFile.First(path))));
                else if (Directory.Exists(path))
                {
                    specs.AddRange(ModelFolder.Read(path).Select(spec => new ListedExpert(spec)));
                    folders.Add(first..specs.Count);
                }
                else if (!File.Exists(path) && ModelFiles.IsGguf(path))
                    missing.Add(path);
                // An editor may remove a catalogue file while it saves it.
                else if (!File.Exists(path))
                    throw new CatalogException($"'{path}' does not exist.") { IsEmpty = !IsJson(path) };
                else if (!IsJson(path))
                    specs.Add(new(FromFile(SplitFile.First(path))));
                // Its paths start at its folder, so a link to it from another folder is another catalogue.
                else if (catalogues.Add(Path.Join(Links.RealPath(Path.GetDirectoryName(path)!), Path.GetFileName(path))))
                    new CatalogueFile(path, endpoint).AddTo(specs, ensembles);
            }
            catch (CatalogException fault)
            {
                if (isStart || !fault.IsEmpty)
                    faults.Add(fault.Message);
            }
        }
        if (isStart && specs.Count == 0)
            faults.AddRange(missing.Select(path => $"'{path}' does not exist.").Concat(leftOut));
        specs.AddRange(missing.Select(path => new ListedExpert(FromFile(path))));
        if (isStart && specs.Count == 0 && faults.Count == 0)
            faults.Add("Mesh:Models names no model: give a .gguf file, a folder of them or a catalogue file, several separated by ';'.");
        if (faults.Count > 0)
            throw new CatalogException(string.Join(Environment.NewLine, faults));
        PresetExamples.AddTo(specs);
        var merged = RepeatedFiles.Merge(specs, ensembles);
        var catalogue = CatalogueNames.Resolve([.. merged.OfType<ListedExpert>()], ensembles);
        var ranges = folders.Select(range => PlaceOf(range.Start)..PlaceOf(range.End));
        return catalogue with { Folders = [.. ranges.Select(range => catalogue.Experts.Take(range).Select(spec => spec.Id).ToArray())] };

        int PlaceOf(Index listed) => merged.Take(listed.Value).Count(expert => expert is not null);
    }

    /// <summary>
    /// A line for each folder of the list that has models of its own, and more in sub-folders, which are then no experts; and one for each
    /// model of another program that cannot be served, or not as its Modelfile says.
    /// </summary>
    /// <inheritdoc cref="ReadAll"/>
    public static IEnumerable<string> Notices(string models, string baseDirectory, Func<string, string?>? variable = null)
    {
        const int Shown = 5;
        var entries = models.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var stored = new List<ListedExpert>();
        string[] leftOut = [.. entries.Where(ModelName.IsOfStore).SelectMany(e => ModelStores.AddTo(stored, e, baseDirectory, variable ?? Environment.GetEnvironmentVariable))];
        foreach (var line in leftOut.Distinct().Concat(ModelStores.Notes(stored)))
            yield return line;
        var folders = entries.Where(entry => !ModelName.IsOfStore(entry))
            .Select(entry => Path.TrimEndingDirectorySeparator(Path.GetFullPath(entry, baseDirectory))).Where(Directory.Exists).ToArray();
        foreach (var folder in folders)
            if (ModelFolder.LeftOut(folder).Where(below => !folders.Contains(Path.GetFullPath(below, folder))).ToArray() is { Length: > 0 } left)
                yield return $"Only the models in '{folder}' itself are used. There are more in {string.Join(", ", left.Take(Shown))}{(left.Length > Shown ? ", ..." : "")}. "
                    + "To use them, add their folders to Mesh__Models.";
    }

    /// <summary>The folders under which models may lie when <c>Mesh:ModelRoots</c> does not say otherwise: those that hold the catalogue's files.</summary>
    public static IReadOnlyList<string> Roots(IEnumerable<ExpertSpec> specs) =>
    [
        .. specs.SelectMany(s => s.Adapters.Select(a => a.Path).Prepend(s.ModelPath).Append(s.DraftModelPath ?? s.ModelPath)).Where(p => !ModelName.IsOfHub(p))
            .Where(p => !ServerAddress.Is(p)).Select(p => Path.GetDirectoryName(p)!).Distinct(),
    ];

    /// <summary>The name of a split model keeps its first part's number: clients and votes may know it by that.</summary>
    public static ExpertSpec FromFile(string path) => new() { Id = ExpertId.FromText(ModelName.ExpertOf(path)), ModelPath = path };

    private static bool IsJson(string path) => string.Equals(Path.GetExtension(path), ".json", StringComparison.OrdinalIgnoreCase);
}

/// <summary>The catalogue cannot be read; the message lists every fault, one a line.</summary>
public sealed class CatalogException(string message) : SettingException(message)
{
    /// <summary>Nothing is malformed: an entry only has no model.</summary>
    internal bool IsEmpty { get; init; }
}
