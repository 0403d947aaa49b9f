using Mesh.Hub.Names;
using Mesh.Hub.Presets;

namespace Mesh.Hub.Cache;

/// <summary>The models that are on this machine already, whoever downloaded them.</summary>
public sealed class ModelCache(HubSettings settings)
{
    /// <summary>By name. Of several versions of a model it is the one that a name means.</summary>
    public IReadOnlyList<CachedModel> List() =>
        [.. RepositoryFolder.In(settings.Cache).SelectMany(r => r.Snapshots().SelectMany(s => s.Models.Select(s.Of)).DistinctBy(m => m.Name))];

    /// <summary>What is here and needs no request. Which model a name without a quantisation means only the hub knows, unless the usual one is here.</summary>
    public CachedModel? Find(HubName name) => FindClosest(Usual(name));

    /// <summary>For whoever cannot ask the hub: a name without a quantisation takes the best that is here.</summary>
    public CachedModel? FindClosest(HubName name) => Locate(name) is var (snapshot, model) ? snapshot.Of(model) : null;

    /// <summary>The projector of a model that is here, or why its download failed. With neither, none is known.</summary>
    public (string? Path, string? Failure) ProjectorOf(HubName name)
    {
        if (LocateBest(name) is not var (own, model))
            return default;
        var projectors = new CachedProjectors(RepositoryOf(name.Repository));
        return projectors.Find(own, model, RepositoryFolder.IsCommit(name.Revision)) is var (snapshot, file) ? (snapshot.PathOf(file), null)
            : (null, projectors.FailureOf(model) is { } failure ? $"{failure} `mesh models pull {name}` tries again." : null);
    }

    /// <summary>Deletes a model, its projector unless another model uses that, and what is left of broken downloads of its repository.</summary>
    /// <returns>How many bytes are free now: none when another version of the repository needs the same file. Null: there is no such model.</returns>
    public long? Remove(HubName name)
    {
        var repository = RepositoryOf(name.Repository);
        foreach (var snapshot in repository.Snapshots(name.Revision))
            if (ModelFile.Choose(name, snapshot.Models) is { } model)
                return new CachedProjectors(repository).RemoveWith(snapshot, model);
        return repository.RemoveLeftovers() is > 0 and var freed ? freed : null;
    }

    /// <summary>The name with the quantisation that it means as a rule.</summary>
    internal static HubName Usual(HubName name) =>
        name.File is null ? name with { Quantisation = name.Quantisation ?? ModelFile.QuantisationOf(name.Folder ?? "") ?? HubName.UsualQuantisation } : name;

    /// <summary>The best that is here for a name.</summary>
    internal (Snapshot Snapshot, ModelFile Model)? Locate(HubName name)
    {
        foreach (var snapshot in RepositoryOf(name.Repository).Snapshots(name.Revision))
            if (ModelFile.Choose(name, snapshot.Models) is { } model && PresetBase.Of(name)?.IsIn(snapshot) != false)
                return (snapshot, model);
        return null;
    }

    /// <summary>As a pull without a network chooses.</summary>
    internal (Snapshot Snapshot, ModelFile Model)? LocateBest(HubName name) => Locate(Usual(name)) ?? Locate(name);

    internal RepositoryFolder RepositoryOf(string repository) => new(settings.Cache, repository);
}
