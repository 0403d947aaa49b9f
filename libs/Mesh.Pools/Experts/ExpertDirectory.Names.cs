using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Platform.Catalog;

namespace Mesh.Pools.Experts;

// The models that people have made of experts, with Modelfiles.
public sealed partial class ExpertDirectory
{
    private volatile IReadOnlyList<NamedEntry> _named = [];
    private volatile ILookup<ExpertId, NamedEntry> _namedByExpert = Array.Empty<NamedEntry>().ToLookup(entry => entry.Expert);

    /// <summary>Also those whose expert is not here now.</summary>
    public IReadOnlyList<NamedEntry> NamedModels => _named;

    public NamedEntry? FindNamed(string name)
    {
        foreach (var entry in _named)
            if (entry.Model.IsCalled(name))
                return entry;
        return null;
    }

    public bool HasNamedModels(ExpertId expert) => _namedByExpert.Contains(expert);

    /// <summary>It is there only for named models with an adapter or a template, and answers only under their names.</summary>
    public bool IsVariant(ExpertId expert) => Now.Wanted.Variants.Contains(ExpertOf(expert));

    /// <summary>Adds the model, or replaces the one of its name.</summary>
    /// <exception cref="SpecStoreException">Nothing was stored.</exception>
    public async Task CreateAsync(NamedModel model, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        if (_named.Count >= NamedModel.MaxModels && FindNamed(model.Name) is null)
            throw ApiErrors.Invalid("model", $"A mesh can have at most {NamedModel.MaxModels} created models. Remove one first.");
        await StoreAsync(stored => stored with { Named = [.. stored.NamedWithout(model.Name) ?? [], model] }, cancellationToken);
    }

    /// <summary>The weights stay.</summary>
    /// <exception cref="SpecStoreException">Nothing was stored.</exception>
    public async Task RemoveNamedAsync(string name, CancellationToken cancellationToken)
    {
        using var turn = await TakeTurnAsync(cancellationToken);
        await StoreAsync(stored => stored with { Named = stored.NamedWithout(name) }, cancellationToken);
    }

    private void RefuseIfNamedModelsNeed(ExpertId id)
    {
        var names = _named.Where(entry => entry.Model.Expert == id || entry.Expert == id).Select(entry => entry.Model.Name).ToList();
        if (names.Count > 0)
            throw ApiErrors.Invalid("id", $"Other models use the weights of '{NameOf(id)}'. Remove them first: {string.Join(", ", names.Take(8))}.",
                "expert_in_use");
    }

    private void ApplyNames(ExpertLayers layers)
    {
        var before = _named.ToDictionary(entry => entry.Model);
        var voted = layers.Governed.Named.ToHashSet();
        _named = [.. layers.Named.Select(model => (before.GetValueOrDefault(model) ?? EntryOf(model)) with { IsVoted = voted.Contains(model) })];
        _namedByExpert = _named.ToLookup(entry => entry.Expert);

        // The licence belongs to the weights, and is too long to copy into a vote.
        NamedEntry EntryOf(NamedModel model) => new(model, model.Answerer, NamedTags.TagOf(model) with
        {
            License = model.License ?? _entries.GetValueOrDefault(model.Expert)?.Tags.ElementAtOrDefault(0)?.License,
        });
    }
}

/// <param name="Expert">The model's <see cref="NamedModel.Answerer"/>.</param>
/// <param name="IsVoted">A vote has made it, so only a vote changes it.</param>
public sealed record NamedEntry(NamedModel Model, ExpertId Expert, ModelTag Tag, bool IsVoted = false);
