using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using static Mesh.Ensemble.Tests.TokenLoop.ToyPool;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>Where sessions go, in virtual time.</summary>
public sealed class ReplicaChoiceTests
{
    private static readonly EnsembleOptions Plain = new() { Speculation = 0 };

    [Fact]
    public void Only_the_pace_of_a_fleets_worker_that_has_left_is_forgotten()
    {
        var pool = new ToyPool();
        ToyReplica[] replicas = [pool.Add("a.0000000a", "a"), pool.Add("a.0000000b", "a"), pool.Add("a.2", "a")];
        var paces = Array.ConvertAll(replicas, replica => pool.Loop.PaceOf(replica.Peer));
        pool.Set(replicas[0].Peer);
        pool.Loop.PaceOf(pool.Add("a.0000000c", "a").Peer);
        Assert.Equal([true, false, true], replicas.Zip(paces, (replica, pace) => pool.Loop.PaceOf(replica.Peer) == pace));
    }

    [Fact]
    public void Replicas_have_one_vote_together()
    {
        var (with, without) = (new ToyPool(), new ToyPool());
        foreach (var pool in new[] { with, without })
        {
            pool.Add("a");
            pool.Add("b");
        }
        with.Add("sam", "a");
        with.Add("kim", "a");
        var events = with.Ask(Request(Prompt(1)));
        Assert.All(events, e => Assert.Equal(["a", "b"], e.Trace!.Votes.Select(vote => vote.Expert.Value).Order()));
        Assert.Equal(without.Ask(Request(Prompt(1))).Select(e => e.Token), events.Select(e => e.Token));
    }

    [Fact]
    public void Two_equal_replicas_give_twice_the_tokens() => Assert.InRange(Rate(10, 10) / Rate(10), 1.9, 2.1);

    [Fact]
    public void A_fast_and_a_five_times_slower_replica_give_their_sum() => Assert.InRange(Rate(50, 10) / (Rate(10) + Rate(50)), 0.95, 1.05);

    [Fact]
    public void A_lone_request_goes_to_the_faster_replica()
    {
        var pool = new ToyPool(Plain);
        var slow = pool.Add("a", milliseconds: 50);
        pool.Add("sam", "a");
        for (var i = 0; i < 20; i++)
            pool.Ask(Request(Prompt(i)));
        Assert.Equal(0, slow.Prompts);
    }

    [Theory, InlineData(7), InlineData(8), InlineData(12)]
    public void The_end_of_a_crowd_does_not_make_the_faster_replica_look_slow(int clients)
    {
        var pool = new ToyPool(Plain);
        var slow = pool.Add("a", milliseconds: 50);
        pool.Add("sam", "a");
        pool.Time.Run(() => Task.WhenAll(Enumerable.Range(0, clients).Select(i => pool.AskAsync(Request(Prompt(i))))));
        var before = slow.Prompts;
        pool.Ask(Request(Prompt(clients)));
        Assert.Equal(before, slow.Prompts);
    }

    [Fact]
    public void What_a_replica_claims_counts_only_until_it_is_measured()
    {
        var pool = new ToyPool(Plain);
        pool.Add("a");
        var boaster = pool.Add("sam", "a", milliseconds: 50);
        pool.Remove(boaster);
        pool.Put(boaster.Peer = new(boaster.Peer.Card with { TokensPerSecond = 1e6f }, boaster) { Id = boaster.Peer.Id });
        for (var i = 0; i < 10; i++)
            pool.Ask(Request(Prompt(i)));
        Assert.Equal(1, boaster.Prompts);
    }

    [Theory, InlineData(10, 4, 200, 2000), InlineData(10, 1, 0, 0), InlineData(200, 4, 1, 3)]
    public void A_fleets_worker_that_looked_slow_is_measured_again_beside_a_crowd(double milliseconds, int clients, int least, int most)
    {
        var pool = new ToyPool(Plain);
        pool.Add("a.0000000a", "a");
        var doubted = pool.Add("a.0000000b", "a", milliseconds);
        pool.Remove(doubted);
        pool.Put(doubted.Peer = new(doubted.Peer.Card with { TokensPerSecond = 1 }, doubted) { Id = doubted.Peer.Id });
        pool.Time.Run(() => Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            for (var i = 0; pool.Time.Elapsed < TimeSpan.FromMinutes(5); i++)
                await pool.AskAsync(Request(Prompt(client * 1000 + i)));
        })));
        Assert.InRange(doubted.Prompts, least, most);
    }

    [Fact]
    public void Conversations_stay_where_their_cache_is_although_they_share_a_system_prompt()
    {
        const int Clients = 8, Turns = 10;
        var pool = new ToyPool(Plain);
        ToyReplica[] replicas = [pool.Add("a"), pool.Add("sam", "a", milliseconds: 11), pool.Add("kim", "a", milliseconds: 9)];
        pool.Time.Run(() => Task.WhenAll(Enumerable.Range(0, Clients).Select(async client =>
        {
            var (text, random) = (Prompt(0, 200), new Random(client));
            for (var turn = 0; turn < Turns; turn++)
            {
                text = [.. text, .. Prompt(1 + client * Turns + turn, 20)];
                text = [.. text, .. (await pool.AskAsync(Request(text, tokens: random.Next(20, 60)))).Select(e => e.Token)];
                await Task.Delay(TimeSpan.FromMilliseconds(random.Next(200)), pool.Time);
            }
        })));
        Assert.InRange(replicas.Sum(r => r.Continued), 0.9 * Clients * (Turns - 1), Clients * Turns);
        Assert.All(replicas, replica => Assert.InRange(replica.Prompts, Turns, Clients * Turns / 2));
    }

    [Fact]
    public void The_sessions_and_prompts_of_other_routers_count()
    {
        var pool = new ToyPool(Plain);
        var (first, sam) = (pool.Add("a"), pool.Add("sam", "a"));
        first.Peer.Load.OtherSessions = 2;
        Assert.Equal(["sam"], ReplicasOf(pool.Ask(Request(Prompt(1)))));
        first.Peer.Load.OtherSessions = 0;
        var marks = new ulong[PromptMarks.Max];
        sam.Peer.Load.Prompts.Add(marks.AsSpan(0, PromptMarks.Write(Prompt(2), marks)));
        Assert.Equal(["sam"], ReplicasOf(pool.Ask(Request([.. Prompt(2), .. Prompt(3)]))));
    }

    [Theory, InlineData(7, "sam"), InlineData(9, "a")]
    public void A_prompt_draws_only_its_own_user_to_the_replica_that_has_it(ulong owner, string replica)
    {
        var pool = new ToyPool(Plain);
        var (_, sam) = (pool.Add("a"), pool.Add("sam", "a"));
        var marks = new ulong[PromptMarks.Max];
        sam.Peer.Load.Prompts.Add(marks.AsSpan(0, PromptMarks.Write(Prompt(2), marks, new(7, 4))));
        Assert.Equal([replica], ReplicasOf(pool.Ask(Request([.. Prompt(2), .. Prompt(3)]) with { Scope = new(owner, 4) })));
    }

    [Fact]
    public void A_replica_is_asked_under_its_own_name_and_an_untrusted_one_only_so()
    {
        var pool = new ToyPool(Plain);
        pool.Add("a", milliseconds: 50);
        pool.Add("sam", "a", isUntrusted: true, onlyByName: true);
        Assert.Equal(["a"], ReplicasOf(pool.Ask(Request(Prompt(1)))));
        Assert.Equal(["a"], ReplicasOf(pool.Ask(Request(Prompt(1)) with { Only = ExpertId.Parse("a") })));
        var named = pool.Ask(Request(Prompt(1)) with { Only = ExpertId.Parse("sam") });
        Assert.Equal(["sam"], ReplicasOf(named));
        Assert.Equal("sam", named[0].Trace!.Votes.Single().Expert.Value);
    }

    [Fact]
    public void A_request_for_own_machines_fails_rather_than_go_on_at_an_untrusted_one()
    {
        var pool = new ToyPool(Plain);
        var (own, sam) = (pool.Add("a", milliseconds: 50), pool.Add("sam", "a", isUntrusted: true));
        var request = Request(Prompt(1)) with { Routing = new RoutingSnapshot(Plain) { Experts = new(null) { OwnMachines = true } } };
        Assert.Throws<NoExpertException>(() => pool.Ask(request, count => own.IsDead = count >= 5));
        Assert.Equal(0, sam.Prompts);
    }

    [Fact]
    public void No_load_is_left_when_the_sessions_have_ended()
    {
        var pool = new ToyPool(Plain);
        ToyReplica[] replicas = [pool.Add("a"), pool.Add("sam", "a"), pool.Add("b")];
        pool.Ask(Request(Prompt(1)), count => replicas[0].IsDead = count >= 5);
        Assert.All(replicas, replica => Assert.Equal((0, 0L, 0), (replica.Peer.Load.Sessions, replica.Peer.Load.Unread, replica.Toy.Sessions)));
        Assert.Equal(30, replicas[0].Peer.Load.Tokens + replicas[1].Peer.Load.Tokens);
    }

    /// <summary>Tokens a second for 8 clients.</summary>
    private static double Rate(params double[] milliseconds)
    {
        var (pool, tokens, span) = (new ToyPool(Plain), 0, TimeSpan.FromSeconds(60));
        foreach (var (i, time) in milliseconds.Index())
            pool.Add(i == 0 ? "a" : $"a.{i + 1}", "a", time);
        pool.Time.Run(() => Task.WhenAll(Enumerable.Range(0, 8).Select(async client =>
        {
            for (var i = 0; pool.Time.Elapsed < span; i++)
                await pool.AskAsync(Request(Prompt(client * 1000 + i), tokens: 64), _ => tokens += pool.Time.Elapsed < span ? 1 : 0);
        })));
        return tokens / span.TotalSeconds;
    }
}
