using Mesh.Learning;
using Mesh.Learning.Comparison;
using Mesh.Learning.Regression;
using Mesh.Learning.Swarms;
using Mesh.Platform.Labs;

namespace Mesh.Evaluation.Comparison;

/// <summary>The ways to choose experts that <c>mesh learn compare</c> knows. Each learner has the settings that a mesh has by default.</summary>
public static class Contenders
{
    public static Contender Gate { get; } = new("trained gate", IsTrained: true);

    public static Contender Evidence { get; } = new("evidence alone", IsTrained: false);

    public static Contender Regression { get; } = new("regression", IsTrained: true, LearningMethod.Regression, () => new RegressionLearner());

    /// <param name="isQuick">Only those that take a few seconds together. The others are in a lab.</param>
    /// <param name="hasStates">A model has read the questions.</param>
    public static Contender[] Of(bool isQuick, bool hasStates) =>
    [
        Gate, Regression,
        .. hasStates ? [Regression with { Name = "regression with reader", HasReader = true }] : Array.Empty<Contender>(),
        .. isQuick ? [] : Lab.Swarm.Create<ISwarmLab>().Contenders,
        Evidence, Regression with { Name = "regression on evidence", IsTrained = false },
    ];
}
