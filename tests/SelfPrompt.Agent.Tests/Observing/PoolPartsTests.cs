using Mesh.Contracts.Observations;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.Tasks.Trials;

namespace SelfPrompt.Agent.Tests.Observing;

public sealed class PoolPartsTests
{
    private static readonly string Main = new('a', 64), Busy = new('b', 64), Idle = new('c', 64), Single = new('d', 64);

    private static readonly MeshObservation Seen = new(
        0, new MeshConfiguration { Mesh = "test", Version = 1 }, new(),
        [
            Expert("a1", Main, "unloaded"), Expert("b1", Busy), Expert("b2", Busy), Expert("b3", Busy, "unloaded"), Expert("c1", Idle), Expert("c2", Idle), Expert("d1", Single),
        ],
        new("run", Sightings.From, Sightings.To, new(5, 0, 200, 80, 8, 12, 40), [Use("b1", Busy), Use("d1", Single)], [], [], [], []), [])
    {
        Pools = [new(Main, true, new()), new(Busy, false, new() { K = 7 }), new(Idle, false, new()), new(Single, false, new())],
    };

    [Fact]
    public void Other_pools_are_looked_at_where_they_have_traffic_and_a_choice_of_loaded_experts()
    {
        var parts = PoolParts.Of(Seen).ToList();
        Assert.Equal([Main, Busy], parts.Select(part => part.Scope!.Pool.Family));
        Assert.Equal(["b1", "b2"], parts[1].Scope!.Experts!);
        Assert.Equal("b1", Assert.Single(parts[1].Router.Experts).Expert);
    }

    [Fact]
    public void Nothing_is_scored_in_a_pool_that_is_not_loaded() => Assert.Contains("no expert of the pool is loaded", TextTrial.WhyNot(PoolParts.Of(Seen, null)));

    [Fact]
    public void A_loaded_expert_without_a_vote_is_in_no_trial()
    {
        var part = PoolParts.Of(Seen with { Experts = [Expert("large", Main), Expert("small", Main) with { HasNoVote = true }] }, null);
        Assert.Equal(("large", "large"), (Assert.Single(part.Experts).Id, Assert.Single(part.Scope!.Experts!)));
    }

    [Fact]
    public void A_finding_and_its_rollback_name_their_pool()
    {
        var finding = new Finding("tune", TaskKind.ConfigTuning, "k 2", new SetEnsemble(new() { ["k"] = 2 }), null, 1, 1).In(Busy);
        Assert.Equal(new SetEnsemble(new() { ["k"] = 7 }) { Pool = Busy }, Reversal.Of(finding.Operation, PoolParts.Of(Seen, finding.Pool)));
    }

    private static SeenExpert Expert(string id, string pool, string state = "ready") => new(id, state, null) { Pool = pool };

    private static ExpertUse Use(string id, string pool) => new(id, 1, 100, 0, 6, 11) { Pool = pool };
}
