using Mesh.Contracts.Experts;
using Mesh.Governance.Operations;
using SelfPrompt.Agent.Reviewing;

namespace SelfPrompt.Agent.Tests.Reviewing;

public sealed class ConflictsTests
{
    private static readonly ExpertId Chat = ExpertId.Parse("chat"), Code = ExpertId.Parse("code");

    [Fact]
    public void Operations_conflict_by_their_settings_and_not_by_their_values()
    {
        Assert.True(Conflicts.Between(Keep(Chat, 60), Keep(Chat, -1)));
        Assert.False(Conflicts.Between(Keep(Chat, 60), Keep(Code, 60)));
        Assert.False(Conflicts.Between(Keep(Chat, 60), new SetReplicas(Chat, 2)));
        Assert.True(Conflicts.Between(new TuneModels([new(Chat) { Machines = ["desk"] }]), new SetReplicas(Chat, 2)));
        Assert.True(Conflicts.Between(new SetVoters([Chat]), new SetVoters([Code])));
        Assert.False(Conflicts.Between(new SetVoters([Chat]), new SetVoters([Chat]) { Ensemble = "team" }));
        Assert.True(Conflicts.Between(new SetEnsemble(new() { ["k"] = 2 }), new SetEnsemble(new() { ["k"] = 3, ["gate"] = "learned" })));
    }

    [Theory, InlineData("rejected", 7, false), InlineData("expired", 7, false), InlineData("undone", 7, false)]
    [InlineData("rejected", 8, true), InlineData("promoted", 0, true), InlineData("open", 0, false)]
    public void What_people_did_not_want_rests_for_a_week(string status, int day, bool mayAsk) => Assert.Equal(
        mayAsk, Conflicts.WhyNot(Keep(Chat, -1), [new(new('a', 64), status, Keep(Chat, 60), null) { Deadline = 86_400 }], day * 86_400) is null);

    private static TuneModels Keep(ExpertId expert, int seconds) => new([new(expert) { KeepAliveSeconds = seconds }]);
}
