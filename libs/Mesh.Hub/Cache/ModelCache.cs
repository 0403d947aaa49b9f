using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Platform.Catalog;

namespace Mesh.Hub.Cache;

/// <summary>The models that are on this machine already, whoever downloaded them.</summary>
public sealed class ModelCache(HubSettings settings)
{
    /// <summary>By name. Of several versions of a model it is the one that a name means.</summary>
    public IReadOnlyList<CachedModel> List() => [.. RepositoryFolder.In(settings.Cache).SelectMany(ModelsIn)];

    /// <summary>What is here and needs no request. A bare repository means what its pull has brought, or the usual quantization.</summary>
    public CachedModel? Find(HubName name) => Locate(name, isStrict: true) is var (snapshot, model) ? snapshot.Of(model) : null;

    /// <summary>For whoever cannot ask the hub: a name without a quantisation takes the best that is here.</summary>
    public CachedModel? FindClosest(HubName name) => Locate(name) is var (snapshot, model) ? snapshot.Of(model) : null;

    /// <summary>The path of an update that is whole and does not count yet. Null: this version is not staged here.</summary>
    public string? FindStaged(HubName name, HubName version)
    {
        var notes = RepositoryOf(name.Repository).Notes;
        var staging = notes.StagingOf(name);
        return notes.Of(name)?.Pending is { } pending && pending.Commit == version.Revision
            && pending.Files.All(file => Snapshot.Real(staging.PathOf(file.Path)) is not null) ? staging.PathOf(pending.Files[0].Path) : null;
    }

    /// <summary>The projector of a model that is here, or why its download failed. With neither, none is known.</summary>
    public (string? Path, string? Failure) ProjectorOf(HubName name)
    {
        if (LocateBest(name) is not var (own, model))
            return default;
        var projectors = new CachedCompanions(RepositoryOf(name.Repository));
        return projectors.ProjectorOf(own, model, RepositoryFolder.IsCommit(name.Revision)) is var (snapshot, file) ? (snapshot.PathOf(file), null)
            : (null, projectors.FailureOf(model) is { } failure ? $"{failure} `mesh models pull {name}` tries again." : null);
    }

    /// <summary>The file of the draft head of a model that is here, or null.</summary>
    public string? HeadOf(HubName name) => LocateBest(name) is var (own, model)
        && new CachedCompanions(RepositoryOf(name.Repository)).HeadOf(own, model, RepositoryFolder.IsCommit(name.Revision)) is var (at, file)
        ? at.PathOf(file) : null;

    /// <summary>Deletes a model, its projector and head unless another model uses them, and what is left of broken downloads of its repository.</summary>
    /// <returns>How many bytes are free now: none when another version of the repository needs the same file. Null: there is no such model.</returns>
    /// <param name="used">See <see cref="RemoveReplaced"/>.</param>
    public long? Remove(HubName name, IReadOnlyList<string>? used = null) => Remove(name, used, keepsForeign: false);

    /// <summary>As <see cref="Remove(HubName, IReadOnlyList{string})"/>, but only files that the mesh has downloaded.</summary>
    /// <returns>Null also for a model that <see cref="IsForeign"/>.</returns>
    public long? RemoveOwn(HubName name, IReadOnlyList<string> used) => IsForeign(name) ? null : Remove(name, used, keepsForeign: true);

    /// <summary>Whether the model is here, and may be another program's download. Releases before format 45 did not mark theirs.</summary>
    public bool IsForeign(HubName name) => (LocateBest(name) ?? Search(name, new(name.Repository))) is var (snapshot, model)
        && !model.Parts.All(part => RepositoryOf(name.Repository).Own.Has(snapshot, part));

    private long? Remove(HubName name, IReadOnlyList<string>? used, bool keepsForeign)
    {
        var repository = RepositoryOf(name.Repository);
        // A wrong file under the name of a preset's base is never used, but it can be deleted.
        if ((LocateBest(name) ?? Search(name, new(name.Repository))) is not var (snapshot, model))
            return repository.RemoveLeftovers() is > 0 and var left ? left : null;
        // The older versions go first, or the name would mean one of them.
        var freed = RemoveReplaced(name, used ?? []) + new CachedCompanions(repository).RemoveWith(snapshot, model, keepsForeign);
        repository.Notes.Delete(name);
        foreach (var other in repository.Notes.All.Where(note => note.File == model.Path).Select(note => HubName.Parse(note.Name)))
            if (other.Revision == name.Revision)
                repository.Notes.Delete(other);
        return freed + repository.RemoveLeftovers();
    }

    /// <summary>Deletes what updates have replaced in the name's repository, unless a branch, a tag or a pinned name still means it.</summary>
    /// <param name="used">Names and paths of more models that must stay.</param>
    /// <returns>The bytes freed.</returns>
    public long RemoveReplaced(HubName name, IReadOnlyList<string> used) => ReplacedVersions.Remove(this, RepositoryOf(name.Repository), used);

    /// <summary>Whether one of these names or paths means the file.</summary>
    public bool IsUsed(string path, IEnumerable<string> models) => models.Any(model =>
    {
        try
        {
            return ModelName.IsOfHub(model)
                ? Find(HubName.Parse(model))?.Path == path
                : Path.IsPathFullyQualified(model) && Snapshot.Real(model) is { } real && real.FullName == Snapshot.Real(path)?.FullName;
        }
        catch (Exception fault) when (fault is HubException or ArgumentException or UnauthorizedAccessException)
        {
            return false; // it names no file that an expert could load
        }
    });

    /// <summary>A head goes with its model. One that is left without a model is listed, so that it can be removed.</summary>
    private static IEnumerable<CachedModel> ModelsIn(RepositoryFolder folder)
    {
        var files = folder.Snapshots().SelectMany(snapshot => snapshot.Models.Select(model => (Snapshot: snapshot, Model: model))).ToArray();
        var heads = files.Select(file => new CachedCompanions(folder).HeadOf(file.Snapshot, file.Model)?.File).ToHashSet();
        return files.Where(file => !heads.Contains(file.Model.Path)).Select(file => file.Snapshot.Of(file.Model)).DistinctBy(model => model.Name);
    }

    /// <summary>The name with the quantisation that it means as a rule.</summary>
    private static HubName Usual(HubName name) =>
        name.File is null ? name with { Quantisation = name.Quantisation ?? ModelFile.QuantisationOf(name.Folder ?? "") ?? HubName.UsualQuantisation } : name;

    /// <summary>The best that is here for a name.</summary>
    /// <param name="isStrict">A bare repository does not take just any quantization.</param>
    internal (Snapshot Snapshot, ModelFile Model)? Locate(HubName name, bool isStrict = false) =>
        (RepositoryOf(name.Repository).Notes.Of(name) is { } note ? Search(name.WithFile(note.File), name) : null)
        ?? Search(isStrict ? Usual(name) : name, name);

    private (Snapshot Snapshot, ModelFile Model)? Search(HubName name, HubName asked)
    {
        foreach (var snapshot in RepositoryOf(name.Repository).Snapshots(name.Revision))
            if (ModelFile.Choose(name, snapshot.Models) is { } model && PresetBase.Of(asked)?.IsIn(snapshot) != false)
                return (snapshot, model);
        return null;
    }

    /// <summary>As a pull without a network chooses.</summary>
    internal (Snapshot Snapshot, ModelFile Model)? LocateBest(HubName name) => Locate(name, isStrict: true) ?? Locate(name);

    internal RepositoryFolder RepositoryOf(string repository) => new(settings.Cache, repository);
}
