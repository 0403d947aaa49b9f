using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>
/// A family of experts with all that answers for it: tokenizer, gate, settings, token loop and queue. Requests get to a pool only through a
/// <see cref="ModelLease"/>, so nothing above it knows how many there are.
/// </summary>
public sealed class ModelPool : IDisposable
{
    /// <summary>The <see cref="ModelCard.Family"/> of its experts, which is the same after every start. Empty for a pool that has never had an expert.</summary>
    public required string Family { get; init; }

    /// <summary>Those that are ready.</summary>
    public required IExpertPool Experts { get; init; }

    /// <summary>Null for a model of other servers. It takes whole requests, so the token loop and the embedder are not used.</summary>
    public required ITokenizerSource? Tokenizers { get; init; }

    /// <summary>Of the common tokenizer. Null until a header is read, and empty without a tokenizer.</summary>
    public string? Fingerprint => Tokenizers is null ? "" : Tokenizers.Fingerprint;

    /// <summary>Its own settings and gate. What people decide goes over them, see <see cref="IPoolRules"/>.</summary>
    public required RoutingSnapshot Settings { get; init; }

    public required GateReader GateReader { get; init; }
    public required ITokenLoop Loop { get; init; }
    public required IEmbedder Embedder { get; init; }
    public required GenerationQueue Queue { get; init; }

    /// <summary>The experts that could write an answer now, each as its first replica that may.</summary>
    public IEnumerable<ExpertPeer> Writers(RoutingSnapshot routing) => routing.Experts.WritersOf(Experts);

    /// <summary>The replica of this writer's expert that would do a single step soonest.</summary>
    /// <param name="needsStates">A split replica gives no hidden states.</param>
    public ExpertPeer Readiest(ExpertPeer writer, RoutingSnapshot routing, bool needsStates = false) =>
        PeerIndex.Of(Experts.Peers).ReplicasOf(writer.Id).Where(peer => routing.Experts.Admits(peer) && peer.Card.ContextLength >= writer.Card.ContextLength)
            .Where(peer => !(needsStates && peer.Card.IsSplit)).MinBy(peer => peer.Backlog) ?? writer;

    public void Dispose()
    {
        GateReader.Dispose();
        Queue.Dispose();
    }
}

/// <summary>The pools, which come and go with their experts.</summary>
public interface IPoolSource
{
    /// <summary>At least one; the first is the default one.</summary>
    IReadOnlyList<ModelPool> All { get; }

    /// <summary>Null until the expert's header is read.</summary>
    ModelPool? Of(ExpertId expert);
}

/// <summary>What people have decided for the pools.</summary>
public interface IPoolRules : IHaltSwitch
{
    /// <summary>Set where these rules try a proposal. Its voters then count in place of those in force.</summary>
    GovernedExperts? Proposed => null;

    /// <summary>False for a replica that was quarantined or removed, or is only being tried.</summary>
    bool Admits(ModelPool pool, ExpertId expert);

    /// <summary>As <see cref="Admits"/>, and also true for one that is being tried.</summary>
    bool MayAnswer(ModelPool pool, ExpertId expert) => Admits(pool, expert);

    /// <summary>The experts that every request considers, however many the pool has: those that a trained gate knows, one that is being tried, and the best one in phase 0.</summary>
    IEnumerable<string> FavouritesOf(ModelPool pool) => pool.Settings.GateModel?.Experts ?? [];

    /// <summary>Whether the phase lets only one expert write an answer.</summary>
    bool AnswersAlone(ModelPool pool) => false;

    /// <summary>What a request is answered with that is no user's session. It follows later decisions.</summary>
    /// <param name="wanted">The experts that the request allows.</param>
    IRoutingSource RoutingOf(ModelPool pool, ExpertFilter wanted);

    /// <summary>Completes with the next change of these rules, of the node's standing, or of the table of replicas. Call it before you read them.</summary>
    Task WaitForChangeAsync(CancellationToken cancellationToken);
}
