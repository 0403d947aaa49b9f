using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.SavedStates;
using Mesh.Sampling;
using Microsoft.Extensions.Logging;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>The token loop over a pool of experts. See docs of <see cref="ITokenLoop"/>.</summary>
/// <exception cref="ArgumentException">The options are out of range; the message lists every fault.</exception>
public sealed class EnsembleTokenLoop : ITokenLoop, IPromptReader
{
    private readonly ConcurrentDictionary<ReplicaId, ExpertPace> _paces = new();
    private TaskCompletionSource _crowded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="options">Used by requests that bring none.</param>
    /// <param name="priors">Added up for every expert when it joins a session.</param>
    /// <param name="gateModel">The trained gate of <see cref="GateKind.Learned"/>.</param>
    /// <param name="selectionPriors">Asked anew for every round: they count in who is asked, not in how much an answer counts.</param>
    public EnsembleTokenLoop(
        IExpertPool pool, EnsembleOptions options, TimeProvider time, ILogger<EnsembleTokenLoop> logger, IEnumerable<IGatePrior>? priors = null,
        GateModel? gateModel = null, IEnumerable<IGatePrior>? selectionPriors = null)
    {
        (Pool, Routing, Time, Logger, Priors) = (pool, new RoutingSnapshot(options, gateModel), time, logger, [.. priors ?? []]);
        SelectionPriors = [.. selectionPriors ?? []];
        States = new(time, () => MaySpeak());
        Copies = new(States, pool, time, logger);
    }

    internal IExpertPool Pool { get; }
    internal IRoutingSource Routing { get; }
    internal TimeProvider Time { get; }
    internal ILogger Logger { get; }
    internal IGatePrior[] Priors { get; }
    internal IGatePrior[] SelectionPriors { get; }
    internal LanePool Lanes { get; } = new();
    internal Rotation Rotation { get; } = new();
    internal StateClient States { get; }
    internal SecondCopies Copies { get; }

    /// <summary>False during a halt. It stops the copying of saved states, which goes on after a request has ended.</summary>
    public Func<bool> MaySpeak { get; init; } = () => true;

    /// <summary>Held while a session chooses among replicas.</summary>
    internal Lock Choosing { get; } = new();

    internal Disownments Disownments { get; } = new();

    /// <summary>
    /// Told of a replica that was disowned, and of the answers that it had a part in which could not be taken back any more (<see cref="GenerationRequest.Answer"/>):
    /// at once of those among the newest 4096 that have ended, later of others when they end. Called on any thread; must be quick and must not throw.
    /// </summary>
    public Action<ExpertId, IReadOnlyList<string>>? OnDisowned { get; set; }

    /// <summary>Gives the seeds of requests that bring none, and must be safe for concurrent use. Null: they are secret random numbers.</summary>
    public Random? Seeds { get; init; }

    /// <summary>Completes with the next <see cref="OnCrowded"/>.</summary>
    internal Task Crowded => Volatile.Read(ref _crowded).Task;

    /// <summary>A replica had no room for a session, so paused answers give theirs up.</summary>
    internal void OnCrowded() => Interlocked.Exchange(ref _crowded, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    internal ulong NextSeed() => Seeds is null ? SessionId.New().Value : (ulong)Seeds.NextInt64();

    internal ExpertPace PaceOf(ExpertPeer peer) => (_paces.TryGetValue(peer.Replica, out var pace) ? pace : AddPace(peer)).For(peer.Card);

    private ExpertPace AddPace(ExpertPeer peer)
    {
        // A fleet's replicas have new names with every worker, so those that have left would add up for ever.
        if (FleetWorker.IsReplica(peer.Replica.Name))
            foreach (var gone in _paces.Keys.Where(id => FleetWorker.IsReplica(id.Name)).Except(Pool.Peers.Select(one => one.Replica)))
                _paces.TryRemove(gone, out _);
        return _paces.GetOrAdd(peer.Replica, new ExpertPace(peer.Card));
    }

    public IAsyncEnumerable<TokenEvent> RunAsync(GenerationRequest request, CancellationToken cancellationToken = default)
    {
        if (request.Prompt.IsEmpty)
            throw new ArgumentException("The prompt has no tokens.", nameof(request));
        if (request.MaxTokens < 1)
            throw new ArgumentException("MaxTokens must be 1 or more.", nameof(request));
        if (request.TopLogProbabilities is < 0 or > 20)
            throw new ArgumentException("TopLogProbabilities must be 0 to 20.", nameof(request));
        ArgumentOutOfRangeException.ThrowIfNegative(request.Hold, nameof(request));
        return Generation.RunAsync(this, request, cancellationToken);
    }

    public Task<bool> ReadAheadAsync(
        GenerationRequest request, Func<IReadOnlyList<ExpertPeer>, PromptProgress, bool> goesOn, CancellationToken cancellationToken) =>
        new ReadingAhead(this, request with { Scope = request.Scope.Ahead() }, goesOn).RunAsync(cancellationToken);

    public IReadOnlyList<ExpertId> ExpertsBefore(ReadOnlySpan<int> prompt, ulong owner) => Rotation.ExpertsBefore(prompt, owner, forgets: false);

    public void Disown(ExpertId replica)
    {
        if (Disownments.Add(replica) is { Count: > 0 } answers)
            OnDisowned?.Invoke(replica, answers);
    }
}

/// <summary>Lanes, mixtures and kept answers of finished sessions, for the next ones: all hold buffers that are too large to throw away per request.</summary>
internal sealed class LanePool
{
    private const int MostLanes = 1024, MostMixtures = 64, MostKept = 16;
    private readonly ConcurrentQueue<Lane> _lanes = new();
    private readonly ConcurrentQueue<Mixture> _mixtures = new();
    private readonly ConcurrentQueue<KeptAnswers> _kept = new();

    public Lane Rent() => _lanes.TryDequeue(out var lane) ? lane : new(this);

    public void Return(Lane lane)
    {
        if (_lanes.Count < MostLanes)
            _lanes.Enqueue(lane);
    }

    public Mixture RentMixture(int vocabularySize) => _mixtures.TryDequeue(out var mixture) ? mixture : new(vocabularySize);

    public KeptAnswers RentKept() => _kept.TryDequeue(out var kept) ? kept : new();

    public void Return(KeptAnswers kept)
    {
        kept.Clear();
        if (_kept.Count < MostKept)
            _kept.Enqueue(kept);
    }

    public void Return(Mixture mixture)
    {
        if (_mixtures.Count < MostMixtures)
            _mixtures.Enqueue(mixture);
    }
}
