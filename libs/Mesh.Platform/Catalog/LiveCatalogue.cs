using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <param name="Catalogue">As the folders and catalogue files are now. While they cannot be read, it is the last one.</param>
/// <param name="News">New lines for people: why it cannot be read, and which models are left out.</param>
public sealed record CatalogueChange(Catalogue Catalogue, IReadOnlyList<string> News);

/// <summary>Reads <c>Mesh:Models</c> again whenever a model or a catalogue file that it names comes, changes or goes.</summary>
/// <param name="variable">Of the environment; null: of this process.</param>
public sealed class LiveCatalogue(string models, string baseDirectory, TimeProvider time, Func<string, string?>? variable = null)
{
    private readonly Func<string, string?> _variable = variable ?? Environment.GetEnvironmentVariable;
    private readonly string[] _entries = models.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    private volatile HashSet<string> _files = [];

    /// <summary>An item for each reading, until it is cancelled. The first comes at once, for what has changed since <paramref name="known"/> was read.</summary>
    public async IAsyncEnumerable<CatalogueChange> ChangesAsync(Catalogue known, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var watch = new FolderWatch(Matters, time);
        // The start has shown these.
        var shown = Notices();
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var folders = FoldersOf(known);
            watch.Watch(folders, Paths.Where(File.Exists));
            string[] lines;
            try
            {
                (known, lines) = (Continued(known, ModelCatalog.ReadAgain(models, baseDirectory, _variable), watch), Notices());
            }
            catch (CatalogException fault)
            {
                lines = [$"{fault.Message} The models stay as they are."];
            }
            yield return new(known, [.. lines.Except(shown)]);
            shown = lines;
            // A folder that was not watched during this reading may have changed since.
            if (FoldersOf(known).SequenceEqual(folders))
                await watch.WaitAsync(cancellationToken);
        }
    }

    /// <summary>The entries that are files or folders.</summary>
    private IEnumerable<string> Paths => _entries
        .Where(entry => !ModelName.IsOfStore(entry) && !ModelName.Is(entry) && !ServerAddress.Is(entry) && !HubAddress.Is(entry, _variable(HubAddress.EndpointVariable)))
        .Select(entry => Path.TrimEndingDirectorySeparator(Path.GetFullPath(entry, baseDirectory)));

    /// <summary>Also a downloader's note beside a model, such as <c>NAME.gguf.aria2</c>: the model counts once that is gone.</summary>
    private bool Matters(string path) =>
        _files.Contains(path) || ModelFiles.IsGguf(path) || path.EndsWith(".aria2", StringComparison.Ordinal) || OllamaStore.Matters(path);

    /// <summary>The named folders come first, since only so many get a watcher.</summary>
    private WatchedFolder[] FoldersOf(Catalogue catalogue)
    {
        string[] files = [.. catalogue.Experts.SelectMany(FileStamp.FilesOf).Concat(Paths.Where(path => !Directory.Exists(path)))];
        _files = [.. files, .. files.Select(Links.RealPath)];
        var parents = _files.Select(Path.GetDirectoryName).OfType<string>().ToHashSet();
        // Only a folder without models of its own is searched further.
        string[] deep = [.. _entries.Where(ModelName.IsOfStore).SelectMany(entry => ModelStores.FoldersOf(entry, baseDirectory, _variable))
            .Concat(Paths.Where(path => Directory.Exists(path) && !parents.Contains(path))).Distinct()];
        var flat = parents
            .Where(parent => !Array.Exists(deep, root => (parent + Path.DirectorySeparatorChar).StartsWith(root + Path.DirectorySeparatorChar, StringComparison.Ordinal)))
            .Order(StringComparer.Ordinal).OrderBy(parent => !Paths.Contains(parent));
        return [.. deep.Select(path => new WatchedFolder(path, IsDeep: true)), .. flat.Select(path => new WatchedFolder(path, IsDeep: false))];
    }

    /// <summary>
    /// New experts come last, because the first one decides the family of the default ensemble. One whose file is still being written comes later:
    /// some programs give a file its full size before its content.
    /// </summary>
    private static Catalogue Continued(Catalogue known, Catalogue found, FolderWatch watch)
    {
        var places = known.Experts.Index().ToDictionary(expert => expert.Item.Id, expert => expert.Index);
        var renamed = known.Experts.ExceptBy(found.Experts.Select(spec => spec.Id), spec => spec.Id).ToLookup(spec => spec.ModelPath);
        var ids = new Dictionary<ExpertId, ExpertId>();
        var whole = found.Experts.Select(UnderItsId).Where(spec => places.ContainsKey(spec.Id)
            || !FileStamp.FilesOf(spec with { ProjectorPath = ExpertSpec.NoProjector, HeadPath = "" }).Any(watch.IsBeingWritten));
        ExpertSpec[] experts = [.. whole.OrderBy(spec => places.GetValueOrDefault(spec.Id, int.MaxValue))];
        return new(experts, [.. found.Ensembles.Select(ensemble => ensemble with { Experts = [.. ensemble.Experts.Select(id => ids.GetValueOrDefault(id, id))] })])
        {
            Folders = [.. found.Folders.Select(folder => folder.Select(id => ids.GetValueOrDefault(id, id)).ToArray())],
        };

        // An expert is called after the first of its tags. A new tag before that must not unload it, nor take it out of the votes on its id.
        ExpertSpec UnderItsId(ExpertSpec spec) =>
            renamed[spec.ModelPath].FirstOrDefault(old => old.GivenName is { } name && spec.Aliases.Contains(name)) is { } same && !places.ContainsKey(spec.Id)
                ? spec with
                {
                    Id = ids[spec.Id] = same.Id,
                    GivenName = same.GivenName,
                    Aliases = [.. spec.Aliases.Prepend(spec.GivenName ?? spec.Id.Value).Except([same.GivenName!])],
                }
                : spec;
    }

    private string[] Notices()
    {
        var lines = new List<string>();
        foreach (var entry in _entries.Where(ModelName.IsOfStore).Append(string.Join(';', Paths)))
            try
            {
                lines.AddRange(ModelCatalog.Notices(entry, baseDirectory, _variable));
            }
            catch (CatalogException fault)
            {
                lines.Add(fault.Message);
            }
        return [.. lines];
    }
}
