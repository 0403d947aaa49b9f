using Mesh.Learning.Choices;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Tests.Choices;

public sealed class DecisionTests
{
    [Fact]
    public void The_chance_of_a_choice_is_that_of_the_normal_distribution()
    {
        // The second leads where its bonus is over 0.5, one standard deviation.
        var decision = Of(new("a", 0, 0.5f, default, 0, 0.4f), new("b", 0, 0, new(0, 0.5f), 0.9f, 0.6f));
        Assert.Equal((1, 0), (decision.Lead(), decision.GateLead()));
        Assert.Equal(0.159, decision.Chance(), 0.03);
    }

    [Fact]
    public void Without_noise_a_choice_is_sure_and_no_belief_overcomes_a_gate_that_is_sure()
    {
        var decision = Of(new("a", 0, 2 * Belief.MostNats + 1, default, 0, 1), new("b", 0, 0, default, 0, 0));
        Assert.Equal(1, decision.Chance());
        Assert.Equal(1, decision.ChanceUnder([new(-100, 50), new(100, 50)]));
    }

    [Fact]
    public void A_choice_that_was_made_has_a_chance() => Assert.True(Of(new("a", 0, 1, default, 0, 0), new("b", 0, 0, new(0, 0.01f), 2, 1)).Chance() > 0);

    private static Decision Of(params Part[] parts) => new(LearningMethod.Regression, QuestionReader.Read("Why?", false), parts);
}
