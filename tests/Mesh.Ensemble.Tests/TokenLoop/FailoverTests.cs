using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Ensemble.Routing;
using Mesh.Ensemble.TokenLoop;
using static Mesh.Ensemble.Tests.TokenLoop.ToyPool;

namespace Mesh.Ensemble.Tests.TokenLoop;

/// <summary>A replica ends in the middle of an answer, in virtual time.</summary>
public sealed class FailoverTests
{
    private const int Tokens = 60;

    public static TheoryData<string> Faults => ["dies", "dies and is unlisted", "is unlisted", "sleeps", "leaves", "refuses", "fails", "is busy"];

    [Theory, MemberData(nameof(Faults))]
    public void The_text_is_the_same_as_if_nothing_had_happened(string fault)
    {
        for (var at = 1; at < 40; at += 3)
        {
            var isAlone = at % 2 == 0;
            var (pool, first) = Create(isAlone);
            var (before, pause) = (TimeSpan.Zero, TimeSpan.Zero);
            var events = pool.Ask(Request(Prompt(at), Tokens), count =>
            {
                (before, pause) = (pool.Time.Elapsed, pool.Time.Elapsed - before > pause ? pool.Time.Elapsed - before : pause);
                if (count == at)
                    Break(pool, first, fault);
            });
            Assert.Equal(Create(isAlone).Pool.Ask(Request(Prompt(at), Tokens)).Select(e => e.Token), events.Select(e => e.Token));
            Assert.Equal(["a", "sam"], ReplicasOf(events).Except(["b"]));
            // Reading the text again takes up to 100 ms.
            Assert.InRange(pause.TotalMilliseconds, 0, fault == "sleeps" ? 2500 : 200);
            Assert.Equal(0, first.Toy.Sessions);
        }
    }

    [Fact]
    public void A_replica_that_leaves_finishes_the_answer_if_there_is_no_other()
    {
        var pool = new ToyPool();
        var only = pool.Add("a");
        Assert.Equal(30, pool.Ask(Request(Prompt(1)), count => only.Peer.Load.IsLeaving = count >= 5).Count);
    }

    [Fact]
    public void The_answer_waits_for_a_replica_that_comes_after_the_last_has_died()
    {
        var pool = new ToyPool();
        var first = pool.Add("a");
        var events = pool.Ask(Request(Prompt(1)), count =>
        {
            if (count == 5)
                _ = ReplaceAsync();
        });
        Assert.Equal(["a", "sam"], ReplicasOf(events));

        async Task ReplaceAsync()
        {
            Break(pool, first, "dies and is unlisted");
            await Task.Delay(TimeSpan.FromSeconds(5), pool.Time);
            pool.Add("sam", "a");
        }
    }

    [Fact]
    public void When_all_replicas_fail_the_answer_ends_after_the_grace()
    {
        var pool = new ToyPool();
        ToyReplica[] replicas = [pool.Add("a"), pool.Add("sam", "a"), pool.Add("kim", "a")];
        Assert.Throws<NoExpertException>(() => pool.Ask(Request(Prompt(1)), _ => Array.ForEach(replicas, replica => replica.IsDead = true)));
        Assert.InRange(pool.Time.Elapsed.TotalSeconds, 20, 25);
    }

    [Fact]
    public void A_replica_that_takes_over_and_never_answers_is_given_up_for_a_third()
    {
        var (pool, first) = Create(isAlone: true);
        pool.Add("mute", "a", milliseconds: 12).IsAsleep = true;
        var events = pool.Ask(Request(Prompt(1)), count =>
        {
            if (count == 5)
                Break(pool, first, "sleeps");
        });
        Assert.Equal(["a", "sam"], ReplicasOf(events));
    }

    [Fact]
    public void A_text_that_outgrows_a_replica_moves_to_one_with_a_longer_context()
    {
        var pool = new ToyPool();
        pool.Add("a", milliseconds: 50);
        pool.Add("sam", "a", context: 200);
        var events = pool.Ask(Request(Prompt(1), tokens: 300));
        Assert.Equal(300, events.Count);
        Assert.Equal(["sam", "a"], ReplicasOf(events));
    }

    [Fact]
    public void A_replica_that_is_quarantined_in_mid_answer_leaves_its_expert_to_the_others()
    {
        var (pool, _) = Create(isAlone: true);
        var routing = new Routing { Current = new(new()) };
        var events = pool.Ask(Request(Prompt(1)) with { Routing = routing }, count =>
        {
            if (count == 5)
                routing.Current = routing.Current with { Experts = new(null, barred: [ExpertId.Parse("a")]) };
        });
        Assert.Equal(["sam"], ReplicasOf(events[25..]));
    }

    [Fact]
    public void What_a_disowned_replica_wrote_is_written_again_by_another()
    {
        var pool = new ToyPool();
        pool.Add("a", milliseconds: 20);
        var liar = pool.Add("sam", "a", isUntrusted: true);
        var (reported, isFound) = (new List<ExpertId>(), false);
        pool.Loop.OnDisowned = (replica, _) => reported.Add(replica);
        var events = pool.Ask(Request(Prompt(1)) with { TakesBack = true, Answer = "answer" }, count =>
        {
            if (count == 10 && !isFound && (isFound = true))
                pool.Loop.Disown(liar.Expert);
        });
        Assert.Equal((1, 30), (liar.Prompts, events.Count));
        Assert.Equal(["a"], ReplicasOf(events));
        Assert.Empty(reported);
    }

    [Fact]
    public void An_answer_is_reported_when_a_replica_is_disowned_that_wrote_only_its_beginning()
    {
        var (pool, first) = Create(isAlone: true);
        var reported = new List<string>();
        pool.Loop.OnDisowned = (replica, answers) => reported.Add($"{replica} {answers.Single()}");
        pool.Ask(Request(Prompt(1)) with { Answer = "answer" }, count => first.IsDead = count >= 5);
        pool.Loop.Disown(first.Expert);
        Assert.Equal(["a answer"], reported);
    }

    private static (ToyPool Pool, ToyReplica First) Create(bool isAlone)
    {
        var pool = new ToyPool(new() { NegligibleWeight = 0 });
        var first = pool.Add("a");
        pool.Add("sam", "a", milliseconds: 15);
        if (!isAlone)
            pool.Add("b");
        return (pool, first);
    }

    private static void Break(ToyPool pool, ToyReplica replica, string fault)
    {
        (replica.IsDead, replica.IsAsleep, replica.Peer.Load.IsLeaving) = (fault.StartsWith("dies", StringComparison.Ordinal), fault == "sleeps", fault == "leaves");
        replica.Status = fault switch { "refuses" => StepStatus.Refused, "fails" => StepStatus.Failed, "is busy" => StepStatus.Busy, _ => StepStatus.Ok };
        if (fault.EndsWith("unlisted", StringComparison.Ordinal))
            pool.Remove(replica);
        if (replica.IsAsleep)
            _ = NoticeAsync();

        async Task NoticeAsync()
        {
            await Task.Delay(TimeSpan.FromSeconds(2), pool.Time);
            replica.Peer.Load.IsSilent = true;
        }
    }

    private sealed class Routing : IRoutingSource
    {
        public required RoutingSnapshot Current { get; set; }
    }
}
