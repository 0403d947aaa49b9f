using Mesh.Ensemble.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Experiments.Priors;

namespace Mesh.Simulation.Priors;

/// <summary>One way to move sessions from expert to expert beside the gate, all of them within the same bound.</summary>
/// <param name="Refresh">The token loop's own: tokens after which an expert that was not chosen is asked all the same; 0 never.</param>
/// <param name="AtStart">Counted once, when an expert joins a session, in its weight too; else for every round's choice of experts.</param>
public sealed record PriorMechanism(string Name, Func<IExpertPool, TimeProvider, int, IGatePrior>? Create, int Refresh = PriorMechanism.DefaultRefresh, bool AtStart = false)
{
    /// <summary>Nats.</summary>
    public const double Bound = 1;

    private const int DefaultRefresh = 16;
    private const double Epsilon = 1.0 / DefaultRefresh;

    public static IReadOnlyList<PriorMechanism> ForLoad { get; } =
    [
        new("none", null),
        new("least outstanding", (pool, _, _) => new LeastOutstanding(pool, Bound)),
        new("outstanding, on fatigue's scale", (_, _, _) => new OutstandingShare(Bound)),
        new("power of two choices", (pool, _, seed) => new PowerOfTwoChoices(pool, Bound, new(seed))),
        new("least outstanding, at the start", (pool, _, _) => new LeastOutstanding(pool, Bound), AtStart: true),
        new("fatigue", (_, time, _) => new FatiguePrior(time, Bound)),
        new("fatigue, at the start", (_, time, _) => new FatiguePrior(time, Bound), AtStart: true),
    ];

    public static IReadOnlyList<PriorMechanism> ForChanges { get; } =
    [
        new("none", null, Refresh: 0),
        new("refresh", null),
        new("epsilon-greedy", (pool, _, seed) => new EpsilonGreedy(pool, Bound, Epsilon, new(seed)), Refresh: 0),
        new("noise", (_, time, seed) => new ExplorationPrior(time, Bound, seed), Refresh: 0),
        new("noise, at the start", (_, time, seed) => new ExplorationPrior(time, Bound, seed), Refresh: 0, AtStart: true),
        new("noise and refresh", (_, time, seed) => new ExplorationPrior(time, Bound, seed)),
    ];
}
