using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Experts;

namespace Mesh.Pools;

/// <summary>What a request does with its model.</summary>
public enum ModelUse
{
    Write,
    Embed,
    /// <summary>Only the tokenizer and the facts of the model are used.</summary>
    Inspect,
}

/// <param name="Experts">Names of the only experts that may take part; null is all.</param>
/// <param name="Waits">Whether the request waits for a model that is being loaded.</param>
public readonly record struct ModelNeeds(ModelUse Use, IReadOnlyList<string>? Experts = null, bool Waits = true);

/// <summary>All models that clients can name: the mixture, and each expert. Safe for concurrent use.</summary>
/// <param name="pools">At least one; the first is the mixture's. They are disposed with the directory.</param>
/// <param name="loadTimeout">Longest wait for a model that is being loaded.</param>
public sealed class ModelDirectory(IExpertDirectory experts, IReadOnlyList<ModelPool> pools, IPoolRules rules, TimeSpan loadTimeout, TimeProvider time) : IDisposable
{
    /// <summary>The name of the default pool's mixture.</summary>
    public const string Mixture = "mesh";

    private static readonly ExpertId Generalist = ExpertId.Parse("generalist");

    private readonly LoadingWait _loading = new(experts, rules, pools[0].Queue, loadTimeout, time);

    public IReadOnlyList<ModelPool> Pools => pools;

    /// <summary>The pool of <see cref="Mixture"/>, and the one that is meant where none is named.</summary>
    public ModelPool Default => pools[0];

    /// <summary>The ready experts of all pools.</summary>
    public IEnumerable<ExpertPeer> Ready => pools.SelectMany(pool => pool.Experts.Peers);

    /// <summary>The pool in which the expert is ready; the default one while it is in none.</summary>
    public ModelPool PoolOf(ExpertId expert) => pools.FirstOrDefault(pool => pool.Experts.Peers.Any(peer => peer.Id == expert)) ?? Default;

    /// <summary>The expert of that name, whatever its state; null for the mixture.</summary>
    /// <exception cref="ApiException">Not found: no model has that name.</exception>
    public ExpertStatus? Find(string model) => model == Mixture ? null : experts.Named(model) ?? throw ApiErrors.ModelNotFound(Short(model));

    /// <summary>The one way from a model's name to a model that can do what is needed. Waits for one that is being loaded.</summary>
    /// <param name="model">Null: the default pool, as soon as any of its experts is ready.</param>
    /// <exception cref="ApiException">Not found: no model has that name. Invalid: it cannot do that. Unavailable: it cannot now.</exception>
    public async ValueTask<ModelLease> LeaseAsync(string? model, ModelNeeds needs, CancellationToken cancellationToken)
    {
        try
        {
            return Lease(model, needs);
        }
        catch (NotReadyException missing) when (needs.Waits)
        {
            if (!await _loading.WaitAsync(missing.Expert, cancellationToken))
                throw;
            return Lease(model, needs);
        }
    }

    public void Dispose()
    {
        foreach (var pool in pools)
            pool.Dispose();
    }

    private ModelLease Lease(string? model, ModelNeeds needs)
    {
        var named = model is null ? null : Resolve(model);
        var pool = named is null ? Default : PoolOf(named.Id);
        var members = needs.Experts?.Select(Member).ToList();
        var wanted = named is not null ? new([named.Id]) : members is null ? ExpertFilter.All : new(members);
        if (needs.Use == ModelUse.Embed)
        {
            var embedder = Embedder(pool, named?.Id, rules.RoutingOf(pool, wanted).Current);
            return new(pool, embedder.Id, wanted, pool.Tokenizers.Of(embedder.Id, embedder.Card), rules) { Embedder = embedder };
        }
        if (needs.Use == ModelUse.Write && named?.Model is { EmbeddingsOnly: true })
            throw ApiErrors.Invalid("model", $"The model '{named.Id}' is for embeddings only. Use /v1/embeddings, or choose another model.", "model_not_supported");
        return new(pool, named?.Id, wanted, named?.Model is { } card ? pool.Tokenizers.Of(named.Id, card) : pool.Tokenizers.Current, rules);
    }

    /// <summary>As <see cref="Find"/>, for a model that can answer now.</summary>
    private ExpertStatus? Resolve(string model)
    {
        if (Find(model) is not { Id: var id } status)
            return experts.IsStarting ? throw new NotReadyException("The experts are still loading. GET /mesh/experts shows their progress.", null) : null;
        if (experts.IsOffline(id))
            throw ApiErrors.NoExperts($"The expert '{id}' was taken offline.");
        if (!rules.Admits(PoolOf(id), id))
            throw ApiErrors.NoExperts($"The expert '{id}' was quarantined or removed by a vote, or serves only canary sessions.");
        return status.State == ExpertState.Ready
            ? status
            : throw new NotReadyException($"The expert '{id}' is {status.State.ToString().ToLowerInvariant()}{(status.Reason is { } why ? $": {why}" : ".")}", id);
    }

    private ExpertId Member(string name, int index)
    {
        var path = $"mesh.experts[{index}]";
        if (name != Mixture && experts.Named(name) is null)
            throw ApiErrors.Invalid(path, $"Invalid '{path}': there is no expert '{Short(name)}'. GET /mesh/experts lists them.", "expert_not_found");
        return Resolve(name)?.Id ?? throw ApiErrors.Invalid(path, $"Invalid '{path}': '{Mixture}' is the mixture of all experts. Name individual experts, or leave 'experts' out.");
    }

    /// <summary>The one that was named. Vectors of different models cannot be mixed, so for the mixture it is the generalist, else an encoder, else the first.</summary>
    private static ExpertPeer Embedder(ModelPool pool, ExpertId? only, RoutingSnapshot routing)
    {
        var peers = pool.Experts.Peers.Where(p => routing.Experts.Admits(p.Id)).ToList();
        return peers.FirstOrDefault(p => p.Id == (only ?? Generalist)) ?? (only is null ? peers.OrderBy(p => p.Writes).FirstOrDefault() : null)
            ?? throw new NotReadyException("No expert is ready.", only);
    }

    private static string Short(string name) => name.Length <= 64 ? name : name[..64] + "...";
}
