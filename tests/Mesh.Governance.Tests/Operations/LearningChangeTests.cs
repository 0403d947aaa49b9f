using System.Text.Json;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using Mesh.Governance.Tiers;
using Mesh.Learning;

namespace Mesh.Governance.Tests.Operations;

public sealed class LearningChangeTests
{
    private MeshConfiguration _now = People.Configuration;

    [Fact]
    public void A_method_is_chosen_and_given_back_to_the_routers()
    {
        Apply(new SetLearning(LearningMethod.Regression));
        var change = Change.Of(new SetLearning(LearningMethod.SwarmMemories), _now);
        Assert.Equal(("routing.learning.method", "swarm_memories"), (Assert.Single(change.Diff).Path, change.Diff[0].After?.GetString()));
        Assert.Contains("first 10.0 % of the sessions", change.BlastRadius.Text);
        Apply(new SetLearning());
        Assert.Null(_now.Routing.Learning);
    }

    [Fact]
    public void Ignored_periods_are_the_seconds_that_were_ignored_and_not_counted_again()
    {
        var (random, ignored) = (new Random(5), new bool[60]);
        for (var step = 0; step < 400; step++)
        {
            var (from, ignores) = (random.Next(50), random.Next(2) == 0);
            var until = from + random.Next(10);
            Operation operation = ignores ? new IgnoreFeedback(from, until) : new CountFeedback(from, until);
            if (ignored[from..(until + 1)].All(second => second == ignores))
            {
                Assert.Contains("changes nothing", Refusal(operation));
                continue;
            }
            Apply(operation);
            Array.Fill(ignored, ignores, from, until - from + 1);
            Assert.Equal(ignored, ignored.Select((_, second) => _now.Routing.Learning?.Ignores(DateTimeOffset.FromUnixTimeSeconds(second)) ?? false));
        }
        Apply(new CountFeedback(0, 60));
        Assert.Null(_now.Routing.Learning);
    }

    [Theory]
    [InlineData(-1, 5)]
    [InlineData(6, 5)]
    [InlineData(0, long.MaxValue)]
    public void A_period_that_is_none_is_refused(long from, long until)
    {
        Assert.Contains("A period", Refusal(new IgnoreFeedback(from, until)));
        Assert.Contains("A period", Refusal(new CountFeedback(from, until)));
    }

    [Fact]
    public void There_is_an_end_to_the_periods()
    {
        for (var i = 0; i < LearningSettings.MostPeriods; i++)
            Apply(new IgnoreFeedback(10 * i, 10 * i + 1));
        Assert.Contains("1 to 64 periods", Refusal(new IgnoreFeedback(5000, 5001)));
    }

    [Theory]
    [InlineData("""{"kind":"set_learning","method":"magic"}""")]
    [InlineData("""{"kind":"set_learning","method":1}""")]
    [InlineData("""{"kind":"ignore_feedback","from":1}""")]
    public void What_is_not_known_is_not_read(string json) => Assert.Throws<JsonException>(() => JsonSerializer.Deserialize(json, GovernanceJson.Default.Operation));

    [Fact]
    public void No_canary_can_refuse_to_learn_less()
    {
        Assert.All(new Operation[] { new SetLearning(LearningMethod.Off), new IgnoreFeedback(1, 2) }, operation => Assert.False(TierTable.NeedsCanary(operation)));
        Assert.All(new Operation[] { new SetLearning(LearningMethod.Swarm), new SetLearning(), new CountFeedback(1, 2) },
            operation => Assert.True(TierTable.NeedsCanary(operation)));
    }

    [Fact]
    public void Feedback_is_ignored_in_a_running_canary_too()
    {
        _now = _now with { Canary = new(0.1, new('a', 64), _now.Routing with { Phase = 1 }) };
        Apply(new IgnoreFeedback(1, 2));
        Assert.Equal(_now.Routing with { Phase = 1 }, _now.Canary!.Routing);
    }

    [Fact]
    public void A_halt_takes_the_changes_back()
    {
        var ledger = new Chronicle();
        ledger.Apply(People.Dan, new SetLearning(LearningMethod.Memories));
        ledger.Configure(Stage.Promoted, ledger.Approve(People.Dan, new IgnoreFeedback(1, 2)));
        Assert.Equal(new() { Method = LearningMethod.Memories, Ignored = [new(1, 2)] }, ledger.State.Configuration!.Routing.Learning);
        ledger.Configure(Stage.HaltUndo, ledger.Halt(People.Fay));
        Assert.Null(ledger.State.Configuration!.Routing.Learning);
    }

    private void Apply(Operation operation) => _now = Change.Of(operation, _now).After;

    private string Refusal(Operation operation) => Assert.Throws<ActRefusedException>(() => Apply(operation)).Message;
}
