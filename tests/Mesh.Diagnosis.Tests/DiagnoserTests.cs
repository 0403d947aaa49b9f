using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Diagnosis.Layouts;
using Mesh.Governance;

namespace Mesh.Diagnosis.Tests;

public sealed class DiagnoserTests
{
    private readonly ScriptedDay _day = new ScriptedDay().Machine("desk", 6).Machine("laptop").Machine("box", 2)
        .Model("chat", "desk").Model("code", "desk").Model("mail", "box", 1).Swap("chat", "code")
        .AskOften("mail", record => record with { Key = "sam", CacheMiss = new(MissReason.StartChanged, 200, 3) });

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Fact]
    public void Causes_are_ranked_by_the_time_lost() =>
        Assert.Equal([(CauseKind.Eviction, 100.0), (CauseKind.ChangingPrompt, 12)],
            _day.Explain().Causes.Select(one => (one.Kind, one.LostSeconds)));

    [Fact]
    public void A_user_hears_only_of_their_own_requests()
    {
        var report = _day.Explain(_day.Question with { IsVisible = record => record.Key is null });
        Assert.Equal((12, 180), (report.Requests, report.Seconds));
        Assert.Equal((CauseKind.Eviction, null), (Assert.Single(report.Causes).Kind, report.Causes[0].Cure.Change));
    }

    [Fact]
    public void One_request_gets_its_own_loss_and_the_cure_for_all()
    {
        var cause = Assert.Single(_day.Explain(_day.Question with { Request = _day.Records[5] }).Causes);
        Assert.Equal((10, 1, 12), (cause.LostSeconds, cause.Requests, cause.Cure.Change!.Replay.Requests));
        Assert.Empty(_day.Explain(_day.Question with { Request = _day.Records[0] }).Causes);
    }

    [Fact]
    public void A_cure_in_force_is_not_offered_again()
    {
        var cured = _day.Layout.After(_day.Explain().Causes[0].Cure.Change!.Operation.Deserialize(GovernanceJson.Default.Operation)!);
        Assert.True(Diagnoser.Explain(_day.Records, cured, _day.Question).Causes[0].Cure is { Change: null, Done: false });
        for (var i = 0; i < 6; i++)
            _day.Ask(i % 2 == 0 ? "chat" : "code", 5000 + 60 * i);
        Assert.True(Diagnoser.Explain(_day.Records, cured, _day.Question).Causes[0].Cure is { Change: null, Done: true });
    }

    [Fact]
    public void The_meshs_own_work_is_nobodys_wait() =>
        Assert.Empty(Diagnoser.Explain(_day.Records.Select(record => record with { Background = true }), _day.Layout, _day.Question).Causes);

    [Fact]
    public void Models_and_machines_that_are_gone_keep_their_causes()
    {
        _day.Models.Clear();
        _day.Machines.Clear();
        Assert.Equal([null, null], _day.Explain().Causes.Select(cause => cause.Cure.Change));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Five_queues_on_280_machines_get_disjoint_cures(bool areWorkers)
    {
        var day = Enumerable.Range(0, 280).Aggregate(new ScriptedDay(), (all, i) => all.Machine($"m{i}", isWorker: areWorkers));
        for (var i = 0; i < 5; i++)
            day.Model($"model-{i}", $"m{i}").Crowd($"model-{i}");
        var changes = day.Explain().Causes.Select(cause => cause.Cure.Change!).ToList();
        Assert.Equal(5, changes.Count);
        Assert.Distinct(changes.SelectMany(change => change.Machines));
        Assert.All(changes, change => Assert.Equal(
            change.Command, Assert.Single(day.Explain(day.Question with { Machines = change.Machines.ToHashSet() }).Causes).Cure.Change!.Command));
    }

    [Fact, Trait("Suite", "Full")]
    public void A_full_store_of_crowded_requests_is_explained()
    {
        var day = new ScriptedDay().Machine("desk").Machine("spare").Model("chat", "desk");
        for (var i = 0; i < 20_000; i++)
            day.Ask("chat", i / 3.0);
        Assert.Equal(400, Assert.Single(day.Explain().Causes).Cure.Change!.Replay.Requests);
    }

    /// <summary>A healthy day still has first loads, new prompts, answers that meet, idle machines, useful mixes and a rare mishap.</summary>
    [Theory, MemberData(nameof(Seeds))]
    public void A_healthy_mesh_yields_nothing(int seed)
    {
        var (random, day) = (new Random(seed), new ScriptedDay());
        for (var i = random.Next(1, 6); i > 0; i--)
            day.Machine($"m{i}", 32, gpu: 24 * random.Next(2), isWorker: i == 1);
        for (var i = random.Next(2, 5); i > 0; i--)
            day.Model($"model-{i}", $"m{1 + random.Next(day.Machines.Count)}", random.Next(1, 6));
        day.Ensembles["mesh"] = ["model-1", "model-2"];
        foreach (var model in day.Models.Keys.Append("mesh"))
            for (var (i, at) = (0, 0.0); i < 100; i++)
            {
                var (dice, isFirst) = (random.Next(100), i == 0);
                day.Ask(model, at -= 120 * Math.Log(1 - random.NextDouble()), record => record with
                {
                    LoadSeconds = isFirst || dice == 0 ? 6 : 0.001,
                    ReadSeconds = 4 * random.NextDouble(),
                    WriteSeconds = 1 + 15 * random.NextDouble(),
                    Outcome = dice is 1 or 2 ? RequestOutcome.Length : RequestOutcome.Finished,
                    ReasoningTokens = dice == 1 ? 80 : random.Next(50),
                    CacheMiss = dice == 3 ? new(MissReason.StartChanged, 150, 20) : dice > 70 ? new(MissReason.New) : null,
                }, work => work with
                {
                    Load = isFirst ? LoadReason.First : dice == 0 ? LoadReason.Expired : null,
                    AgreedTokens = model == "mesh" ? random.Next(55, 81) : null,
                    Gpu = day.Machines[work.Machine].Memory.GpuBytes > 0 ? new(33, 33, false) : null,
                });
            }
        Assert.Empty(day.Explain().Causes);
    }
}
