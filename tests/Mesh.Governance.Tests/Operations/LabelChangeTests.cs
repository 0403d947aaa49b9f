using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Ledger.Tree;

namespace Mesh.Governance.Tests.Operations;

public sealed class LabelChangeTests
{
    private MeshConfiguration _now = People.Configuration;

    private static string Hash(int value) => $"{value:x64}";

    [Fact]
    public void Voters_are_stored_among_the_promotions_and_no_promotion_changes_them()
    {
        ExpertId[] voters = [.. Enumerable.Range(10, 16).Select(i => ExpertId.Parse($"{i}.q4_0-".PadRight(39 + i, 'x')))];
        var change = Change.Of(new SetVoters(voters), _now);
        Assert.Equal(voters.Select(voter => $"voters.{voter}"), change.Diff.Select(field => field.Path));
        var full = Enumerable.Range(1, 70).Aggregate(change.After, (now, i) => Change.Of(new PromoteValue(Hash(i), "mail", 100, "why"), now).After);
        Assert.Equal(voters, full.Voters);
        Operation[] wrong =
        [
            new PromoteValue(Hash(1), "voters-0", 1, "why"), new SetVoters(voters), new SetVoters([voters[0], voters[0]]),
            new SetVoters([.. voters, ExpertId.Parse("more")]),
        ];
        Assert.All(wrong, operation => Assert.Throws<ActRefusedException>(() => Change.Of(operation, full)));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void The_vote_on_answering_alone_outlasts_promotions_and_cannot_be_made_by_one(bool isAllowed)
    {
        var change = Change.Of(new SetAlone(isAllowed), _now);
        Assert.Equal("alone", Assert.Single(change.Diff).Path);
        var full = Enumerable.Range(1, 70).Aggregate(change.After, (now, i) => Change.Of(new PromoteValue(Hash(i), "mail", 100, "why"), now).After);
        Assert.Equal(isAllowed, full.WithVoters([ExpertId.Parse("code")]).AllowsAlone);
        var stored = _now.WithAlone(isAllowed).Labels!.Promotions.Single();
        Assert.Throws<ActRefusedException>(() => Change.Of(new PromoteValue(stored.Hash, stored.Purpose, stored.Until, "why"), _now));
    }

    [Fact]
    public void A_value_is_promoted_for_one_purpose_until_its_end()
    {
        Apply(Hash(1), "weather", 100);
        var labels = _now.Labels!;
        Assert.True(labels.IsPromoted(Hash(1), "weather", 99));
        Assert.False(labels.IsPromoted(Hash(1), "weather", 100));
        Assert.False(labels.IsPromoted(Hash(1), "mail", 99));
        Assert.False(labels.IsPromoted(Hash(2), "weather", 99));
    }

    [Fact]
    public void Promoting_it_again_moves_the_end()
    {
        Apply(Hash(1), "weather", 100);
        Assert.Contains("changes nothing", Assert.Throws<ActRefusedException>(() => Apply(Hash(1), "weather", 100)).Message);
        Apply(Hash(1), "weather", 50);
        Assert.Equal(new Promotion(Hash(1), "weather", 50), Assert.Single(_now.Labels!.Promotions));
    }

    [Fact]
    public void Where_there_is_no_room_the_one_that_ends_first_goes()
    {
        for (var i = 0; i < LabelSettings.MostPromotions; i++)
            Apply(Hash(i), "weather", 100 + (i + 10) % LabelSettings.MostPromotions);
        Apply(Hash(1000), "weather", 500);
        Assert.Equal(LabelSettings.MostPromotions, _now.Labels!.Promotions.Count);
        Assert.DoesNotContain(_now.Labels.Promotions, p => p.Until == 100);
        Assert.Empty(ConfigurationCheck.Faults(_now));
    }

    [Fact]
    public void The_change_and_whom_it_reaches_are_said()
    {
        Apply(Hash(1), "weather", 100);
        var change = Change.Of(new PromoteValue(Hash(2), "mail", 100, "It is ours."), _now);
        Assert.Equal([$"labels.promotions.mail.{Hash(2)}"], change.Diff.Select(d => d.Path));
        Assert.Contains("'mail'", change.BlastRadius.Text);
        Assert.Equal(0, change.BlastRadius.SessionsShare);
    }

    [Theory]
    [InlineData("ABC", "weather", 100, "w"), InlineData(null, "", 100, "w"), InlineData(null, "The weather", 100, "w")]
    [InlineData(null, "weather", 0, "w"), InlineData(null, "weather", 100, "")]
    public void What_cannot_be_is_refused(string? hash, string purpose, long until, string why) =>
        Assert.Equal(ActCode.Invalid, Assert.Throws<ActRefusedException>(() => Change.Of(new PromoteValue(hash ?? Hash(1), purpose, until, why), _now)).Code);

    private void Apply(string hash, string purpose, long until) => _now = Change.Of(new PromoteValue(hash, purpose, until, "It is ours."), _now).After;
}
