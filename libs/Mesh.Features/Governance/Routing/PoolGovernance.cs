using System.Runtime.CompilerServices;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Ensemble.Routing;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Features.Governance.Routing;

/// <summary>People's decisions, for each pool. A pool is brought up to date whenever it is looked at, so a new one obeys them from its first request on.</summary>
public sealed class PoolGovernance(IMeshNode node, IPoolSource pools, ExpertDirectory experts, ILogger<RoutingSource> log) : IPoolRules, IRatingListener, IAppliedVersion
{
    private const int MaxInSample = 8;

    private readonly ConditionalWeakTable<ModelPool, Governed> _pools = [];
    private readonly Lock _gate = new();
    private TaskCompletionSource _applied = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Decisions _newest = Decisions.None;

    /// <summary>What a new pool falls back on when the newest version is refused.</summary>
    private Decisions _sound = Decisions.None;

    private IReadOnlyList<ExpertId>? _hiddenInLive;

    public bool MaySpeak => node.MaySpeak;
    public CancellationToken Halted => node.Halted;

    public Decisions Decisions => _newest;

    public GovernedExperts? Proposed { get; private init; }

    /// <summary>Set in a <see cref="Fork"/>: the rules in force, and the expert on trial that it lets answer.</summary>
    private (PoolGovernance Live, ExpertId? Shown)? Origin { get; init; }

    public long Applied => pools.All.Min(pool => Of(pool).Routing.Applied);

    /// <summary>The pool that the canary runs in. Null: the mesh has no such pool, or the header of the expert that is tried is not read yet.</summary>
    public ModelPool? Tried => _newest switch
    {
        { Configuration.Canary.Pool.Family: var family } => pools.All.FirstOrDefault(pool => pool.Family == family),
        { Brought.Id: var expert } => pools.Of(expert),
        { Subject: { } expert } => pools.Of(expert) ?? pools.All[0],
        _ => pools.All[0],
    };

    public void Apply(Decisions decisions)
    {
        lock (_gate)
        {
            _newest = decisions = _newest.Hidden.Count > 0 ? decisions.Hiding(_newest.Hidden) : decisions;
            // Answers that are running look at their pool's routing only.
            foreach (var (pool, _) in _pools)
                Of(pool);
            if (Of(pools.All[0]).Routing.Fault is null)
                _sound = decisions;
        }
        Interlocked.Exchange(ref _applied, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    /// <summary>Keeps every request away from these experts, in place of those before.</summary>
    public void Hide(IReadOnlyList<ExpertId> onTrial)
    {
        lock (_gate)
            Apply(_newest = _newest.Hiding(onTrial));
    }

    /// <summary>Rules for checks alone, which stay at these decisions. No user's request meets them.</summary>
    /// <param name="gates">Those that the configuration names, by their hashes.</param>
    /// <param name="shown">The expert on trial that they let answer. Null: none.</param>
    public PoolGovernance Fork(MeshConfiguration? configuration, IReadOnlyDictionary<string, GateModel> gates, ExpertId? shown)
    {
        var proposed = configuration is null ? null
            : new GovernedExperts([], []) { Voters = configuration.Voters, Models = new() { Ensembles = configuration.EnsembleVoters } };
        var fork = new PoolGovernance(node, pools, experts, log) { Proposed = proposed, Origin = (this, shown) };
        fork.Apply(new(configuration, gates, []));
        return fork;
    }

    public async Task WaitForChangeAsync(CancellationToken cancellationToken)
    {
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAny(experts.Now.Replaced, Volatile.Read(ref _applied).Task, node.WaitForChangeAsync(node.Revision, wait.Token));
        await wait.CancelAsync();
        cancellationToken.ThrowIfCancellationRequested();
    }

    public MeshSessions Of(ModelPool pool)
    {
        // Another check may bring its expert meanwhile.
        if (Origin is var (live, shown) && live._newest.Hidden is var hidden && Interlocked.Exchange(ref _hiddenInLive, hidden) != hidden)
            Hide([.. hidden.Where(expert => expert != shown)]);
        var governed = _pools.GetOrAdd(pool, static (pool, self) => self.Create(pool), this);
        if (governed.Runs != _newest || governed.Sessions.Routing.Current.Pool != KeyOf(pool))
            Update(pool, governed);
        return governed.Sessions;
    }

    public bool Admits(ModelPool pool, ExpertId expert) => Of(pool).Routing.Current.Control.Experts.Admits(experts.ExpertOf(expert), expert);

    public bool MayAnswer(ModelPool pool, ExpertId expert) =>
        Admits(pool, expert) || Of(pool).Routing.Current.Candidate?.Experts.Admits(experts.ExpertOf(expert), expert) == true;

    public IEnumerable<string> FavouritesOf(ModelPool pool)
    {
        var (sessions, tokenizer) = (Of(pool), pool.Fingerprint);
        var mesh = sessions.Routing.Current;
        var sides = new[] { mesh.Control, mesh.Candidate }.OfType<ArmRouting>().ToList();
        var single = sides.Select(side => sessions.AloneOf(mesh, side)).Append(_newest.Subject).OfType<ExpertId>().Select(name => experts.ExpertOf(name).Value);
        return sides.SelectMany(side => sessions.Routing.GateFor(side, tokenizer)?.Experts ?? []).Concat(single);
    }

    public bool AnswersAlone(ModelPool pool) =>
        Of(pool) is { Routing.Current: { Control.Phase: not null } mesh } sessions && sessions.PhaseOf(mesh, mesh.Control).Effective == 0;

    public IRoutingSource RoutingOf(ModelPool pool, ExpertFilter wanted) => Of(pool).Peek(wanted);

    /// <summary>The pool's replicas that write when they are asked, at once or after a load, whatever people decided.</summary>
    public IEnumerable<ExpertStatus> Writers(ModelPool pool) => experts.List().Where(e => e.Model is { EmbeddingsOnly: false } && pools.Of(e.Id) == pool
        && !experts.IsOffline(e.Id) && (e.State is ExpertState.Ready or ExpertState.Unloaded || experts.IsLoading(e.Id)));

    /// <summary>The experts that a test of the pool's mixture asks: the loaded ones, or two if fewer are. A test should not push everybody's models out of memory.</summary>
    public string[] SampleOf(ModelPool pool)
    {
        var able = Writers(pool).Where(e => Admits(pool, e.Id) && !experts.IsOnlyByName(e.Id)).OrderBy(e => e.State != ExpertState.Ready)
            .DistinctBy(e => experts.ExpertOf(e.Id)).ToList();
        return [.. Packing.Fitting([.. able.Take(Math.Clamp(able.Count(e => e.State == ExpertState.Ready), 2, MaxInSample))], 0).Select(e => experts.ExpertOf(e.Id).Value)];
    }

    public void OnRating(string completion, bool up)
    {
        foreach (var (_, governed) in _pools)
            governed.Sessions.Meter.OnFeedback(completion, up);
    }

    private Governed Create(ModelPool pool) =>
        new(new(pool.Experts, pool.Settings, experts, () => Unloaded(pool), log) { Standings = Origin?.Live.Of(pool).Standings ?? new() });

    private PoolKey KeyOf(ModelPool pool) => new(pool.Family, pool == pools.All[0]);

    private IEnumerable<ExpertId> Unloaded(ModelPool pool) => Writers(pool).Where(e => e.State != ExpertState.Ready).Select(e => e.Id);

    private void Update(ModelPool pool, Governed governed)
    {
        lock (_gate)
        {
            if (governed.Runs is null && _sound != _newest)
                _sound.ApplyTo(governed.Sessions.Routing, KeyOf(pool));
            _newest.ApplyTo(governed.Sessions.Routing, KeyOf(pool));
            governed.Runs = _newest;
        }
    }

    private sealed class Governed(MeshSessions sessions)
    {
        private volatile Decisions? _runs;

        public MeshSessions Sessions => sessions;

        public Decisions? Runs { get => _runs; set => _runs = value; }
    }
}
