using Mesh.Diagnosis.Layouts;
using Mesh.Diagnosis.Replaying;
using Mesh.Governance.Operations;

namespace Mesh.Diagnosis.Tests.Replaying;

public sealed class ReplayTests
{
    private static IEnumerable<double> Seconds(ScriptedDay day, MeshLayout? layout = null) =>
        Replay.Run(Job.Of(day.Records, day.Layout, default), layout ?? day.Layout, default)!.Select(seconds => Math.Round(seconds, 3));

    [Theory, InlineData(1), InlineData(2), InlineData(3)]
    public void Without_a_change_overlapping_requests_take_their_recorded_times(int seed)
    {
        var (random, day) = (new Random(seed), new ScriptedDay().Machine("desk").Model("chat", "desk").Model("code", "desk", 2));
        day.Ensembles["mesh"] = ["chat", "code"];
        for (var i = 0; i < 60; i++)
            day.Ask(random.GetItems(["chat", "code", "mesh"], 1)[0], 4 * i + random.NextDouble(),
                one => one with { WriteSeconds = random.Next(1, 12) });
        Assert.Equal(day.Records.Select(record => record.Seconds), Seconds(day));
    }

    [Theory, InlineData(6, 15), InlineData(8, 5)]
    public void The_routers_own_rules_decide_who_is_evicted(double budget, double seconds) => Assert.Equal(
        [5, 5, .. Enumerable.Repeat(seconds, 10)],
        Seconds(new ScriptedDay().Machine("desk", budget).Model("chat", "desk").Model("code", "desk").Swap("chat", "code")));

    [Fact]
    public void Clients_that_ask_one_question_after_another_keep_a_faster_mesh_as_busy()
    {
        var day = new ScriptedDay().Machine("desk").Machine("spare").Model("chat", "desk");
        for (var i = 0; i < 80; i++)
            day.Ask("chat", 2.5 * i, record => record with { Key = $"client-{i % 4}", ReadSeconds = 10, WriteSeconds = 0 });
        var doubled = day.Layout.After(new TuneModels([new(day.Models["chat"].Spec.Id) { Machines = ["desk", "spare"] }]));
        Assert.InRange(Seconds(day, doubled).Average(), 4.5, 5.5);
    }

    [Fact]
    public void A_mix_that_never_fits_has_no_result()
    {
        var day = new ScriptedDay().Machine("desk", 6).Model("chat", "desk").Model("code", "desk");
        day.Ensembles["mesh"] = ["chat", "code"];
        Assert.Null(Replay.Run(Job.Of(day.AskOften("mesh").Records, day.Layout, default), day.Layout, default));
    }
}
