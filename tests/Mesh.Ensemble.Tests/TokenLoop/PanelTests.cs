using Mesh.Ensemble.Routing;
using static Mesh.Ensemble.Tests.TokenLoop.ToyPool;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>Who of many experts takes part in a session, in virtual time.</summary>
public sealed class PanelTests
{
    [Theory, InlineData(1, 8), InlineData(4, 8), InlineData(6, 12)]
    public void At_most_twice_K_experts_read_a_prompt_or_eight(int k, int readers)
    {
        var (pool, experts) = Create(100, new() { K = k });
        pool.Ask(Request(Prompt(1), tokens: 100));
        Assert.Equal(readers, experts.Count(e => e.Prompts > 0));
    }

    [Theory, InlineData(6, 2), InlineData(16, 1), InlineData(100, 4)]
    public void Every_expert_gets_its_turn_where_the_gate_cannot_tell_them_apart(int count, int k)
    {
        var (pool, _) = Create(count, new() { K = k, Gate = GateKind.Uniform, RefreshInterval = 0 });
        var voters = Enumerable.Range(0, 20 * count / k).SelectMany(_ => ReplicasOf(pool.Ask(Request(Prompt(1), tokens: 3, seed: null))[^1..])).CountBy(name => name).ToList();
        Assert.Equal(count, voters.Count);
        Assert.All(voters, votes => Assert.InRange(votes.Value, 5, 40));
    }

    [Fact]
    public void The_answers_to_one_request_share_their_readers()
    {
        var (pool, experts) = Create(40, new());
        var request = Request(Prompt(1), seed: null);
        pool.Time.Run(() => Task.WhenAll(Enumerable.Range(0, 4).Select(_ => pool.AskAsync(request))));
        Assert.Equal(8, experts.Count(e => e.Prompts > 0));
    }

    [Fact]
    public void Busy_experts_are_passed_over()
    {
        var (pool, experts) = Create(20, new());
        foreach (var expert in experts[..12])
            expert.Peer.Load.OtherSessions = 1;
        pool.Ask(Request(Prompt(1), seed: null));
        Assert.Equal(experts[12..], experts.Where(e => e.Prompts > 0));
    }

    [Fact]
    public void An_expert_that_is_believed_in_always_takes_part()
    {
        var (pool, experts) = Create(50, new());
        var routing = new RoutingSnapshot(new()) { Prior = new Favours("e37") };
        for (var i = 0; i < 10; i++)
            pool.Ask(Request(Prompt(i), tokens: 2, seed: null) with { Routing = routing });
        Assert.Equal(10, experts[37].Prompts);
    }

    [Fact]
    public void Strangers_never_answer_without_a_proven_expert_beside_them()
    {
        var pool = new ToyPool();
        for (var i = 0; i < 30; i++)
            pool.Add($"m{i}", isUntrusted: true);
        var own = pool.Add("own");
        for (var i = 0; i < 10; i++)
            pool.Ask(Request(Prompt(i), tokens: 2, seed: null));
        Assert.Equal(10, own.Prompts);
    }

    [Fact]
    public void A_conversation_keeps_its_experts()
    {
        var (pool, _) = Create(50, new());
        var first = ReplicasOf(pool.Ask(Request(Prompt(1), seed: null))[..1]);
        pool.Ask(Request(Prompt(2), seed: null));
        Assert.Equal(first.Order(), ReplicasOf(pool.Ask(Request([.. Prompt(1), .. Prompt(3)], seed: null))[..1]).Order());
    }

    [Fact]
    public void A_request_with_a_seed_gets_the_same_text_again()
    {
        var (pool, _) = Create(50, new());
        var first = pool.Ask(Request(Prompt(1))).Select(e => e.Token).ToList();
        pool.Ask(Request(Prompt(2), seed: null));
        Assert.Equal(first, pool.Ask(Request(Prompt(1))).Select(e => e.Token));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Others_take_over_when_all_experts_of_a_session_die(bool areUnlisted)
    {
        var (pool, experts) = Create(30, new());
        var events = pool.Ask(Request(Prompt(1)), count =>
        {
            foreach (var expert in count == 5 ? experts.Where(e => e.Prompts > 0) : [])
            {
                expert.IsDead = true;
                if (areUnlisted)
                    pool.Remove(expert);
            }
        });
        Assert.Equal((30, 12), (events.Count, experts.Count(e => e.Prompts > 0)));
        Assert.InRange(pool.Time.Elapsed.TotalSeconds, 0, 2);
    }

    private static (ToyPool Pool, ToyReplica[] Experts) Create(int count, EnsembleOptions options)
    {
        var pool = new ToyPool(options);
        return (pool, [.. Enumerable.Range(0, count).Select(i => pool.Add($"e{i}"))]);
    }
}
