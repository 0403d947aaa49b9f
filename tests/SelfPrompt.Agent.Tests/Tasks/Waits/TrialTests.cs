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

    [Theory, InlineData(1, 0), InlineData(4, 0.5), InlineData(20, 0.1), InlineData(20, 1)]
    public void Quieter_traffic_at_the_same_speed_is_no_gain(int slots, double crowding)
    {
        var trial = Of(30) with { Baseline = Baseline.Of(Burst(20, slots, crowding)) };
        RequestRecord[] backToBack = [.. Many(30, 0).Select((r, i) => r with { At = Sightings.From.AddSeconds(2.01 * i) })];
        Assert.All([Many(30, 0), backToBack], later => Assert.InRange(trial.Judge(later, isLast: false)!.Effect!.Gain, -2, 1e-6));
        Assert.False(trial.Judge(Many(30, 0), isLast: false)!.IsKept);
    }

    [Theory, InlineData(8, 1, 0), InlineData(40, 1, 0), InlineData(8, 40, 0.5), InlineData(40, 40, 0.5)]
    public void Another_burst_on_the_same_layout_is_no_gain(int count, int slots, double crowding) => Assert.False(
        (Of(5) with { Baseline = Baseline.Of(Burst(20, slots, crowding)) }).Judge(Burst(count, slots, crowding), isLast: false)!.IsKept);

    [Theory, InlineData(20, 10), InlineData(60, 30)]
    public void A_second_slot_is_credited_with_what_it_saves_the_later_burst(int count, double gain)
    {
        var measured = (Of() with { Baseline = Baseline.Of(Burst(20, 1, 0)) }).Judge(Burst(count, 2, 0), isLast: false)!;
        Assert.Equal((true, gain), (measured.IsKept, Math.Round(measured.Effect!.Gain, 6)));
    }

    [Theory, InlineData(10, false), InlineData(60, true)]
    public void A_longer_keep_alive_gains_only_after_pauses_that_outlasted_the_old_one(int secondsApart, bool isKept)
    {
        var trial = Of() with { Baseline = Baseline.Of([.. Many(10, 0).Select(r => Reloaded(r, LoadReason.Expired))]) };
        RequestRecord[] later = [.. Many(10, 0).Select((r, i) => r with { At = Sightings.From.AddSeconds(secondsApart * i) })];
        Assert.Equal(isKept, trial.Judge(later, isLast: false)!.IsKept);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Parting_two_models_gains_only_while_both_are_asked(bool areBothAsked)
    {
        var trial = Of() with { Baseline = Baseline.Of([.. InTurn().Select(r => Reloaded(r, LoadReason.Evicted))]) };
        Assert.Equal(areBothAsked, trial.Judge(areBothAsked ? InTurn() : Many(10, 0), isLast: false)!.IsKept);
    }

    /// <param name="slowdown">Seconds that other work on the computer adds to each later request. A load took 10 s.</param>
    [Theory, InlineData(false, 0, true), InlineData(false, 5, true), InlineData(false, 10, false), InlineData(true, 0, false)]
    public void Smaller_caches_stay_only_if_the_evictions_end_and_the_requests_get_faster(bool stillEvict, double slowdown, bool isKept)
    {
        var caches = """{"kind":"tune_models","models":[{"expert":"chat","cache_type":"q8_0"},{"expert":"mail","cache_type":"q8_0"}]}""";
        var trial = Of(5, operation: caches) with { Baseline = Baseline.Of([.. InTurn().Select(r => Reloaded(r, LoadReason.Evicted))]) };
        var later = InTurn().Select(r => (stillEvict ? Reloaded(r, LoadReason.Evicted) : r) with { ReadSeconds = r.ReadSeconds + slowdown });
        Assert.Equal(isKept, trial.Judge([.. later], isLast: false)!.IsKept);
    }

    [Fact]
    public void A_trial_that_format_20_stored_is_judged_by_its_rates()
    {
        var stored = """{"Rates":[{"Model":"chat","Wait":10,"Read":0.01,"Write":0.01}],"Requests":10,"Failures":0,"Machines":{}}""";
        Assert.Equal(10, (Of() with { Baseline = JsonSerializer.Deserialize<Baseline>(stored)! }).Judge(Many(10, 0), isLast: false)!.Effect!.Gain, 6);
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

    /// <summary>All arrive at once, and each takes 2 s alone.</summary>
    /// <param name="crowding">What each further request in a batch adds to that, as a share.</param>
    private static RequestRecord[] Burst(int count, int slots, double crowding)
    {
        var pace = 1 + crowding * (Math.Min(count, slots) - 1);
        return [.. Many(count, 0).Select((r, i) =>
            r with { At = Sightings.From, QueueSeconds = i / slots * 2 * pace, ReadSeconds = pace, WriteSeconds = pace })];
    }

    private static RequestRecord[] InTurn() =>
        [.. Many(10, 0).Select((r, i) => i % 2 == 0 ? r : r with { Model = "mail", Replicas = [new("mail", "mail", "old")] })];

    private static RequestRecord Reloaded(RequestRecord request, LoadReason reason) => request with
    {
        LoadSeconds = 10,
        Replicas = [request.Replicas[0] with { Load = reason, EvictedBy = request.Model == "chat" ? "mail" : "chat" }],
    };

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
