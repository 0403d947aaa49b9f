using System.Globalization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Pools;

/// <summary>The experts that may answer a request.</summary>
/// <param name="Members">Each has a card. For the default ensemble, they need not fit into memory together.</param>
/// <param name="IsAlone">The one member works alone.</param>
/// <param name="IsOpen">It is the default ensemble, which experts may join while it answers.</param>
internal sealed record ModelChoice(ModelPool Pool, IReadOnlyList<ExpertStatus> Members, bool IsAlone = false, bool IsOpen = false);

/// <summary>Turns a model's name into a pool and its experts, by their headers and by what people have decided. It loads nothing and waits for nothing.</summary>
internal sealed class ModelChooser(IExpertDirectory experts, IPoolSource pools, IPoolRules rules)
{
    private static readonly ExpertId Generalist = ExpertId.Parse("generalist");

    public ModelPool PoolOf(ExpertId expert) => pools.Of(expert) ?? pools.All[0];

    /// <exception cref="ApiException">Not found: no model has that name.</exception>
    public ModelTarget Find(string model) => experts.Named(model) ?? throw ApiErrors.ModelNotFound(Short(model));

    /// <exception cref="NotReadyException">It cannot answer now.</exception>
    /// <exception cref="ApiException">As <see cref="ModelDirectory.LeaseAsync"/>.</exception>
    public ModelChoice Choose(string model, ModelNeeds needs)
    {
        var (expert, ensemble) = Find(model);
        if (expert is not null)
            Check(expert);
        else if (IsPending(null))
            throw StillLoading();
        var named = needs.Experts?.Select(Member).ToList();
        if (expert is not null)
            return needs.Use == ModelUse.Write && expert.Model!.EmbeddingsOnly
                ? throw ApiErrors.Invalid("model", $"The model '{expert.Id}' is for embeddings only. Use /v1/embeddings, or choose another model.", "model_not_supported")
                : new(PoolOf(expert.Id), [expert], IsAlone: true);
        if (needs.Use is ModelUse.Embed or ModelUse.Rank)
            return Embedder(ensemble, ranks: needs.Use == ModelUse.Rank);
        if (named is not null)
            return Together(named, "mesh.experts", "The experts in 'mesh.experts'");
        return ensemble is null ? new(pools.All[0], MembersOf(null), IsOpen: true)
            : MembersOf(ensemble) is { Count: > 0 } members ? Together(members, "model", $"The experts of '{ensemble.Name}'")
            : throw new NotReadyException($"No expert of '{ensemble.Name}' is available. GET /mesh/experts says why.", null);
    }

    /// <summary>Whether a header that <see cref="Choose"/> lacks will soon be read.</summary>
    /// <param name="expert">Null for an ensemble.</param>
    public bool IsPending(ExpertId? expert) => expert is { } id
        ? experts.IsLoading(id) && experts.List().Any(e => e.Id == id && e.Model is null)
        : experts.IsStarting || (pools.All[0].Tokenizers.Fingerprint is null && experts.List().Any(e => e.Model is null && experts.IsLoading(e.Id)));

    /// <summary>Those that write and may take part, in the order of the catalogue or the ensemble.</summary>
    /// <param name="ensemble">Null for the default one.</param>
    public List<ExpertStatus> MembersOf(EnsembleSpec? ensemble)
    {
        var (all, first) = (experts.List(), pools.All[0]);
        var listed = ensemble is null ? all.Where(e => pools.Of(e.Id) == first) : ensemble.Experts.SelectMany(id => all.Where(e => e.Id == id));
        return [.. listed.Where(e => e is { Model.EmbeddingsOnly: false, State: not ExpertState.Refused } && !experts.IsOffline(e.Id) && rules.MayAnswer(PoolOf(e.Id), e.Id))];
    }

    /// <summary>Whether it answers when it is asked by its name, at once or after a load.</summary>
    public bool CanAnswer(ExpertStatus expert) =>
        !experts.IsOffline(expert.Id) && (expert.State is ExpertState.Ready or ExpertState.Unloaded || experts.IsLoading(expert.Id)) && rules.Admits(PoolOf(expert.Id), expert.Id);

    /// <summary>Whether it has a member that can answer, and no two of different families.</summary>
    public bool CanAnswer(EnsembleSpec ensemble) =>
        experts.List().Any(e => ensemble.Experts.Contains(e.Id) && CanAnswer(e)) && MembersOf(ensemble).DistinctBy(e => PoolOf(e.Id)).Count() <= 1;

    public static NotReadyException StillLoading() => new("The experts are still loading. GET /mesh/experts shows their progress.", null);

    public static NotReadyException NotReady(ExpertStatus expert) =>
        new($"The expert '{expert.Id}' is {(expert.IsAway ? "away" : expert.State.ToString().ToLowerInvariant())}{(expert.Reason is { } why ? $": {why}" : ".")}", expert.Id);

    private void Check(ExpertStatus expert)
    {
        if (experts.IsOffline(expert.Id))
            throw ApiErrors.NoExperts($"The expert '{expert.Id}' was taken offline.");
        if (!rules.Admits(PoolOf(expert.Id), expert.Id))
            throw ApiErrors.NoExperts($"The expert '{expert.Id}' was quarantined or removed by a vote, or serves only canary sessions.");
        if (expert.Model is null || !CanAnswer(expert))
            throw NotReady(expert);
    }

    private ExpertStatus Member(string name, int index)
    {
        var path = $"mesh.experts[{index}]";
        var target = experts.Named(name)
            ?? throw ApiErrors.Invalid(path, $"Invalid '{path}': there is no expert '{Short(name)}'. GET /mesh/experts lists them.", "expert_not_found");
        var expert = target.Expert ?? throw ApiErrors.Invalid(path,
            $"Invalid '{path}': '{name}' is {(target.Ensemble is null ? "the mixture of all experts" : "an ensemble")}. Name individual experts, or leave 'experts' out.");
        Check(expert);
        return expert;
    }

    /// <param name="subject">What a refusal begins with.</param>
    private ModelChoice Together(List<ExpertStatus> named, string parameter, string subject)
    {
        var members = named.Where(e => !e.Model!.EmbeddingsOnly).DistinctBy(e => e.Id).ToList();
        var pool = members.Count == 0 ? pools.All[0] : PoolOf(members[0].Id);
        if (members.Find(e => PoolOf(e.Id) != pool) is { } other)
            throw ApiErrors.Invalid(parameter, $"{subject} cannot answer together: '{members[0].Id}' and '{other.Id}' are of different families.", "model_not_supported");
        return Residency.Shortage(members, 0) is var (needed, budget)
            ? throw ApiErrors.NoExperts(string.Create(CultureInfo.InvariantCulture,
                $"{subject} need {needed / 1e6:0} MB together, but the memory budget of their machine is {budget / 1e6:0} MB (Mesh__Worker__MemoryBudget)."))
            : new(pool, members);
    }

    /// <summary>Vectors of different models cannot be mixed. So it is the generalist, else an encoder, else the first, whichever of them happens to be loaded.</summary>
    private ModelChoice Embedder(EnsembleSpec? ensemble, bool ranks)
    {
        // A joined machine's encoder would read everybody's texts, so it embeds only under its own name.
        var encoders = experts.List().Where(e => e.Model is { EmbeddingsOnly: true } card && (ensemble?.Experts.Contains(e.Id) ?? !card.IsJoined));
        var embedder = encoders.Concat(MembersOf(ensemble)).Where(CanAnswer).OrderBy(e => e.Id != Generalist).ThenBy(e => e.Model!.Ranks != ranks).FirstOrDefault();
        return embedder is null ? throw new NotReadyException("No expert is ready.", null) : new(PoolOf(embedder.Id), [embedder], IsAlone: true);
    }

    private static string Short(string name) => name.Length <= 64 ? name : name[..64] + "...";
}
