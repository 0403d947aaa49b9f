using System.Text.Json;
using CsCheck;
using Mesh.Sampling;

namespace Mesh.Ensemble.Tests;

public sealed class EnsembleSettingsTests
{
    private static readonly EnsembleSetting[] Numbers = [.. EnsembleSetting.All.Where(s => s.Kind is SettingKind.Integer or SettingKind.Number)];

    /// <summary>As entries of the ledger have it: a hash is over these bytes.</summary>
    [Theory]
    [InlineData("""{"k":3,"over_selection":1,"gate":"learned","mix":"geometric","evidence_decay":0.95,"evidence_weight":1,"deadline_factor":1.5,"minimum_deadline_ms":0.5,"negligible_weight":0.01,"hysteresis":1000000,"refresh_interval":2147483647,"speculation":16}""")]
    [InlineData("{}")]
    public void What_was_written_is_written_again_byte_by_byte(string json) => Assert.Equal(json, JsonSerializer.Serialize(JsonSerializer.Deserialize<EnsembleSettings>(json)));

    [Theory]
    [InlineData("""{"ks":3}""", "'ks'")]
    [InlineData("""{"k":2.5}""", "k is 2.5; it must be a whole number")]
    [InlineData("""{"k":"3"}""", "k is \"3\"; it must be a whole number")]
    [InlineData("""{"evidence_decay":"0,9"}""", "write 0.9")]
    [InlineData("""{"gate":1}""", "it must be a string")]
    [InlineData("""[]""", "an object")]
    public void What_is_no_setting_is_refused_with_the_reason(string json, string reason) =>
        Assert.Contains(reason, Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<EnsembleSettings>(json)).Message);

    [Fact]
    public void An_absent_setting_and_null_leave_what_was_there()
    {
        var own = new EnsembleOptions { K = 2, Speculation = 3 };
        Assert.Same(own, JsonSerializer.Deserialize<EnsembleSettings>("""{"k":null}""")!.Over(own));
        Assert.Equal(own with { K = 5, MinimumDeadline = TimeSpan.FromMilliseconds(1.5) }, new EnsembleSettings { ["k"] = 5, ["minimum_deadline_ms"] = 1.5 }.Over(own));
        Assert.Equal(new EnsembleSettings { ["k"] = 1, ["mix"] = MixMode.Geometric }, new EnsembleSettings { ["k"] = 3, ["mix"] = "geometric" }.With(new() { ["k"] = 1 }));
    }

    /// <summary>What the description allows, the options allow, and the other way round.</summary>
    [Fact]
    public void Every_setting_keeps_to_its_own_range() => Gen.Select(Gen.Int[0, Numbers.Length - 1].Select(i => Numbers[i]), Gen.OneOf(Gen.Int[-3, 20].Select(n => (double)n), Gen.Double[-1, 2])).Sample((setting, value) =>
    {
        var settings = new EnsembleSettings { [setting.Name] = value };
        return settings.Faults().Count == (setting.Allows(value) ? 0 : 1) && (!setting.Allows(value) || settings.Over(new()).Faults().Count == 0);
    });

    [Fact]
    public void Options_in_JSON_name_every_setting_and_forgive_what_another_version_has()
    {
        var options = new EnsembleOptions { K = 7, Gate = GateKind.Uniform, SlideAnchor = 4, Deterministic = true, TokenTimeout = TimeSpan.FromSeconds(9) };
        var json = JsonSerializer.Serialize(options);
        Assert.Equal(options, JsonSerializer.Deserialize<EnsembleOptions>(json));
        Assert.Equal(new EnsembleOptions { K = 7 }, JsonSerializer.Deserialize<EnsembleOptions>("""{"k":7,"of_tomorrow":{"a":[1]}}"""));
    }

    [Fact]
    public void A_name_that_is_no_setting_is_no_index() => Assert.Throws<ArgumentException>(() => new EnsembleSettings { ["kk"] = 1 });
}
