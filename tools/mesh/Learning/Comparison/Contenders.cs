using Mesh.Learning;
using Mesh.Learning.Comparison;
using Mesh.Learning.Regression;
using Mesh.Swarm.Simulation;

namespace Mesh.Tool.Learning.Comparison;

/// <summary>The ways to choose experts that <c>mesh learn compare</c> knows. Each learner has the settings that a mesh has by default.</summary>
internal static class Contenders
{
    public static Contender Gate { get; } = new("trained gate", IsTrained: true);

    public static Contender Evidence { get; } = new("evidence alone", IsTrained: false);

    public static Contender Regression { get; } = new("regression", IsTrained: true, LearningMethod.Regression, () => new RegressionLearner());

    public static Contender RegressionOnStates { get; } = Regression with { Name = "regression with reader", HasReader = true };

    /// <summary>Those that take a few seconds together.</summary>
    public static IReadOnlyList<Contender> Quick { get; } = [Gate, Regression, Evidence, Regression with { Name = "regression on evidence", IsTrained = false }];

    public static IReadOnlyList<Contender> All { get; } =
    [
        Gate, Regression,
        OfSwarm("nearest memories", LearningMethod.Memories), OfSwarm("swarm", LearningMethod.Swarm), OfSwarm("swarm with memories", LearningMethod.SwarmMemories),
        .. Quick.Where(contender => !contender.IsTrained),
    ];

    private static Contender OfSwarm(string name, LearningMethod method) => new(name, IsTrained: true, method, () => new LocalSwarm(new()).Learner(method));
}
