using System.Text.Json;
using Mesh.Contracts.Records;
using Mesh.Governance.Operations;
using SelfPrompt.Agent.Tasks.Waits;

namespace SelfPrompt.Agent.Tests.Tasks.Waits;

public sealed class TrialTests
{
    [Theory, InlineData(4, 5), InlineData(12, 12), InlineData(400, 30)]
    public void It_waits_for_as_many_requests_as_were_replayed_within_bounds(int replayed, int needed)
    {
        Assert.Null(Of(replayed).Judge(Many(needed - 1, 0), isLast: false));
        Assert.True(Of(replayed).Judge(Many(needed, 0), isLast: false)!.IsKept);
    }

    [Theory, InlineData(0, 10_000, true), InlineData(7, 100, true), InlineData(9.9, 100, false), InlineData(10, 1, false), InlineData(12, 100, false)]
    public void A_clear_gain_keeps_it_however_long_the_later_requests_are(double queue, int tokens, bool isKept)
    {
        var measured = Of().Judge(Many(10, queue, tokens), isLast: false)!;
        Assert.Equal(isKept, measured.IsKept);
        Assert.Equal(10 - queue, measured.Effect!.Gain, 6);
    }

    [Theory, InlineData(0, false), InlineData(1, false), InlineData(3, true)]
    public void After_a_week_it_judges_what_there_is(int count, bool isKept)
    {
        var measured = Of().Judge(Many(count, 0), isLast: true)!;
        Assert.Equal(isKept, measured.IsKept);
        Assert.NotEmpty(JsonSerializer.Serialize(measured));
    }

    [Theory, InlineData(LoadReason.First), InlineData(LoadReason.Expired)]
    public void The_first_load_and_the_time_before_a_move_do_not_count(LoadReason reason)
    {
        var later = Many(14, 0);
        for (var i = 0; i < 3; i++)
            later[i] = later[i] with { QueueSeconds = 10, Replicas = [new("chat", "chat", "old")] };
        later[3] = later[3] with { LoadSeconds = 50, Replicas = [later[3].Replicas[0] with { Load = reason }] };
        var effect = Of().Judge(later, isLast: false)!.Effect!;
        Assert.Equal((10, 10), (effect.Samples, Math.Round(effect.Gain, 6)));
    }

    [Theory, InlineData("""{"kind":"tune_models","models":[{"expert":"chat","machines":["old","new"]}]}""")]
    [InlineData("""{"kind":"set_replicas","expert":"chat","replicas":2}""")]
    public void A_further_replica_is_judged_only_once_it_answers(string operation)
    {
        RequestRecord[] crowded = [.. Many(10, 10).Select(r => r with { Replicas = [new("chat", "chat", "old")] })];
        var trial = Of(operation: operation) with { Baseline = Baseline.Of(crowded) };

        Assert.Null(trial.Judge(crowded, isLast: false));
        Assert.Equal(5, trial.Judge([.. crowded, .. Many(10, 5)], isLast: false)!.Effect!.Gain, 6);
    }

    [Fact]
    public void The_model_that_stays_counts_only_once_the_other_has_moved()
    {
        RequestRecord[] mail = [.. Many(10, 10).Select(r => r with { Model = "mail", Replicas = [new("mail", "mail", "old")] })];

        Assert.Null((Of() with { Baseline = Baseline.Of(mail) }).Judge(mail, isLast: false));
    }

    [Fact]
    public void A_first_load_before_the_change_is_no_gain()
    {
        var earlier = Many(10, 10);
        earlier[0] = earlier[0] with { LoadSeconds = 500, Replicas = [earlier[0].Replicas[0] with { Load = LoadReason.First }] };
        Assert.False((Of() with { Baseline = Baseline.Of(earlier) }).Judge(Many(10, 10), isLast: false)!.IsKept);
    }

    [Theory, InlineData("context_length_exceeded", 10, false), InlineData("context_length_exceeded", 0, false), InlineData("mesh_halted", 10, true)]
    public void More_refusals_break_the_promise(string error, int answered, bool isKept) => Assert.Equal(isKept, Of().Judge(
        [.. Many(answered, 0), .. Many(10, 0).Select(r => r with { Outcome = RequestOutcome.Refused, Error = error })], isLast: false)!.IsKept);

    [Fact]
    public void No_name_keeps_the_reason_out_of_the_ledger()
    {
        var reason = Of(text: $"'sk-mesh-{new string('a', 40)}' and '-----BEGIN PRIVATE KEY' wait. {new string('x', 5000)}").Reason;
        Secrecy.Check(reason);
        Assert.InRange(reason.Length, 1, 2000);
        Assert.Contains("2 s instead of 12 s", reason);
    }

    private static Trial Of(int replayed = 10, string text = "It waits.", string? operation = null)
    {
        var move = JsonElement.Parse(operation ?? """{"kind":"tune_models","models":[{"expert":"chat","machines":["new"]}]}""");
        var cure = new Cure(text) { Change = new(move, "", ["old", "new"], ["chat"], new(replayed, 12, 2, 9, 11)) };
        return new(Remedy.Of(new("queue", CauseKind.Queue, text, 100, 10, 10, cure))!, Baseline.Of(Many(10, 10)));
    }

    private static RequestRecord[] Many(int count, double queue, int tokens = 100) =>
    [
        .. Enumerable.Range(0, count).Select(i => new RequestRecord($"{i}", Sightings.From.AddMinutes(i), "chat")
        {
            QueueSeconds = queue,
            PromptTokens = tokens + 50,
            CachedTokens = 50,
            CompletionTokens = tokens,
            ReadSeconds = tokens / 100.0,
            WriteSeconds = tokens / 100.0,
            Replicas = [new("chat", "chat", "new")],
        }),
    ];
}
