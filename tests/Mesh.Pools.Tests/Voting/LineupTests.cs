using Mesh.Ensemble.Gating;
using Mesh.Pools.Voting;

namespace Mesh.Pools.Tests.Voting;

public sealed class LineupTests
{
    [Theory]
    [InlineData("a135 a1700 a360", "", "Fallback Leader Fallback")]
    [InlineData("a499 a500 a1000", "", "Fallback Voter Leader")]
    [InlineData("a100-x a100-y", "", "Leader Voter")]
    [InlineData("a135 a1700 a360 a200", "a1700", "Fallback Voter Leader Voter")]
    [InlineData("a135 a1700", "a135 a1700", "Fallback Leader")]
    [InlineData("a800-q4 a800-q8 a800-coder-q4", "", "Fallback Leader Voter")]
    [InlineData("a1000 a800-q4 a800-q8", "", "Leader Fallback Voter")]
    [InlineData("a800-q4 a800-q5 a800-q8", "a800-q8", "Fallback Leader Voter")]
    [InlineData("a100-examples a1000", "", "Specialist Leader")]
    [InlineData("a100-examples a100", "", "Voter Leader")]
    [InlineData("a9000-untrusted a100 a10-untrusted", "", "Voter Leader Fallback")]
    [InlineData("a9000-untrusted a10-untrusted", "", "Leader Voter")]
    public void The_strongest_that_can_answer_leads_and_its_near_equals_vote(string experts, string gone, string roles) =>
        Assert.Equal(roles, RolesOf(experts, gone));

    [Theory]
    [InlineData("a100 a1000", "", "Voter Fallback Leader")]
    [InlineData("a100", "", "Leader Fallback Fallback")]
    [InlineData("a100", "a100", "Fallback Voter Leader")]
    [InlineData("b5", "", "Fallback Voter Leader")]
    public void People_choose_the_members_as_long_as_one_of_those_can_answer(string chosen, string gone, string roles) =>
        Assert.Equal(roles, RolesOf("a100 a900 a1000", gone, chosen));

    [Fact]
    public void Quantizations_of_two_publishers_are_told_by_their_files() => Assert.Equal("Fallback Leader", RolesOf(
        "a800-q4 a800-q8", change: card => card with { Name = card.ModelPath[^1..], ModelPath = $"/Heron-4B.{card.Weights!.Quantization}.gguf" }));

    [Theory, InlineData("chat", "a1000", "Fallback"), InlineData(null, "a1000", "Voter"), InlineData(null, "a110", "Fallback")]
    public void A_gate_of_texts_earns_a_vote_only_beside_a_base_model_that_it_was_fitted_with(string? format, string partner, string role)
    {
        var gate = new GateModel("", ["a100", partner], [0, 0], [0, 0], 0, 0, 1);
        Assert.Equal($"{role} Leader", RolesOf("a100 a1000", learned: new(Gate: gate), change: card => card with { PromptFormat = format }));
    }

    [Fact]
    public void Examples_earn_nothing_where_no_gate_reads_them() =>
        Assert.Equal("Fallback Leader", RolesOf("a100-examples a1000", learned: new(UsesGate: false)));

    private static string RolesOf(
        string experts, string gone = "", string chosen = "", Learned? learned = null,
        Func<Contracts.Experts.ModelCard, Contracts.Experts.ModelCard>? change = null)
    {
        var candidates = Cards.Ids(experts).Select(id => new Candidate(id, (change ?? (card => card))(Cards.Of(id.Value)))
        {
            HasExamples = id.Value.Contains("examples"),
            IsUntrusted = id.Value.Contains("untrusted"),
        });
        var lineup = new Lineup(new(candidates, Cards.Ids(chosen)), id => !Cards.Ids(gone).Contains(id), () => learned ?? new());
        return string.Join(' ', Cards.Ids(experts).Select(lineup.RoleOf));
    }
}
