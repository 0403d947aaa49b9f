using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Governance.State;
using static Mesh.Governance.Tests.People;

namespace Mesh.Governance.Tests.Configurations;

public sealed class VotedSettingsTests
{
    private static readonly ExpertId A = ExpertId.Parse("a");
    private static readonly TuneModels Tuning = new([new(A) { KeepAliveSeconds = 5 }]);

    [Fact]
    public void No_setting_evicts_a_live_promotion()
    {
        var full = Full(until: Chronicle.Start + 1);
        foreach (var operation in new Operation[] { Tuning, new SetVoters([A]), new SetVoters([A]) { Ensemble = "x" }, new SetAlone(false) })
        {
            var change = full.State.ChangeOf(operation);
            Assert.Equal(change.Before.Labels, change.After.Labels);
            Assert.Single(change.Diff);
            Assert.Equal(change.After, Read(Json(change.After)));
        }
    }

    [Fact]
    public void The_first_setting_is_written_in_typed_fields() => Assert.NotNull(Json(new Chronicle().State.ChangeOf(Tuning).After)["voted"]);

    [Fact]
    public void Trials_halts_and_replays_work_across_the_change_of_format_which_stays()
    {
        var ledger = Full(until: 2 * Chronicle.Start);
        ledger.Apply(Dan, new ShareMemories([new('a', 64)]));
        var trial = ledger.Apply(Dan, Tuning, trial: true);
        ledger.Apply(Dan, new SetVoters([A]) { Ensemble = "ü" });
        ledger.Apply(Dan, new SetVoters([A]) { Ensemble = "Z" });
        ledger.Apply(Ada, new SetAlone(true));
        ledger.Configure(Stage.Promoted, ledger.Propose(Dan, new EndTrial(trial)));
        var expected = $$"""{"voters":[],"ensemble_voters":{"Z":["a"],"ü":["a"]},"tunings":[],"shared_memories":["{{new string('a', 64)}}"],"alone":true}""";
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), Json(ledger.State.Configuration!)["voted"]));

        ledger.Configure(Stage.HaltUndo, ledger.Halt(Fay));
        var replayed = ledger.Entries.Aggregate(GovernanceState.Empty, (state, entry) => state.Reduce(entry)).Configuration!;
        Assert.Equal(new() { Alone = true }, replayed.Voted);
        Assert.Equal(LabelSettings.MostPromotions, replayed.Promotions.Count);
    }

    [Fact]
    public void An_entry_cannot_change_the_form_without_changing_a_setting()
    {
        var ledger = new Chronicle();
        var proposal = ledger.Approve(Dan, new SetReplicas(A, 2));
        var typed = ledger.State.Next(Stage.Promoted, proposal) with { Voted = new() };
        ledger.Refused(ActCode.Conflict, () => ledger.Configure(Stage.Promoted, proposal, typed));
    }

    [Fact]
    public void Unknown_extensions_are_kept()
    {
        var json = Json(Configuration);
        json["extensions"] = JsonNode.Parse("""{"z":{"b":[1],"a":null},"hint":"x"}""");
        var ledger = new Chronicle(Read(json));
        ledger.Apply(Dan, Tuning);
        Assert.True(JsonNode.DeepEquals(json["extensions"], Json(ledger.State.Configuration!)["extensions"]));
        Assert.Equal(Read(json), Read(json));
        Assert.NotEqual(Configuration, Read(json));
        json["extensions"]!["no name"] = 1;
        Assert.NotEmpty(ConfigurationCheck.Faults(Read(json)));
    }

    [Theory]
    [InlineData("voters", """["a","a"]"""), InlineData("shared_memories", "[null]"), InlineData("shared_memories", """["x"]""")]
    [InlineData("ensemble_voters", """{"x":null}"""), InlineData("ensemble_voters", """{"":["a"]}""")]
    [InlineData("tunings", "[null]"), InlineData("tunings", """[{"expert":"a","context_length":1}]""")]
    public void A_wrong_field_is_a_fault(string field, string value)
    {
        var json = Json(Configuration with { Voted = new() });
        json["voted"]![field] = JsonNode.Parse(value);
        Assert.Single(ConfigurationCheck.Faults(Read(json)));
    }

    [Fact]
    public void Both_forms_at_once_are_a_fault() => Assert.Single(ConfigurationCheck.Faults(Configuration.WithAlone(true) with { Voted = new() }));

    private static Chronicle Full(long until) => new(Configuration with
    {
        Labels = new() { Promotions = [.. Enumerable.Range(0, LabelSettings.MostPromotions).Select(i => new Promotion($"{i:x64}", "mail", until))] },
    });

    private static JsonNode Json(MeshConfiguration configuration) => JsonSerializer.SerializeToNode(configuration, GovernanceJson.Default.MeshConfiguration)!;

    private static MeshConfiguration Read(JsonNode json) => json.Deserialize(GovernanceJson.Default.MeshConfiguration)!;
}
