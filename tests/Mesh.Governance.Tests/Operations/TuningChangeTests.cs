using Mesh.Contracts.Experts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;

namespace Mesh.Governance.Tests.Operations;

public sealed class TuningChangeTests
{
    private static readonly ExpertId A = ExpertId.Parse("a");
    private static readonly ModelTuning Full = new(A) { KeepAliveSeconds = -1, ContextLength = 32768, CacheType = "q8_0", Machines = ["laptop"] };

    [Fact]
    public void Only_the_named_settings_change_and_the_diff_names_them()
    {
        var change = Tune(Tune(People.Configuration, Full).After, new(A) { KeepAliveSeconds = 60 });
        Assert.Equal([Full with { KeepAliveSeconds = 60 }], change.After.Tunings);
        Assert.Equal(["models.a.keep_alive_seconds -1 60"], change.Diff.Select(field => $"{field.Path} {field.Before} {field.After}"));
        Assert.Equal("Only the keep-alive of a: all sessions at once; 3 nodes. Nothing is reloaded.", change.BlastRadius.Text);
        Assert.Null(Tune(change.After, new(A)).After.Labels);
        Assert.Null(Change.Of(new RemoveExpert(A), change.After).After.Labels);
    }

    [Fact]
    public void Wrong_values_and_untrusted_machines_are_refused()
    {
        var now = Tune(People.Configuration, Full)
            .After with
        { Machines = [new("sam", People.Key("sam").Verifier.Text, [ExpertId.Parse("sam")], false)] };
        ModelTuning[] wrong =
        [
            null!, Full, new(A) { KeepAliveSeconds = -2 }, new(A) { ContextLength = 0 }, new(A) { CacheType = "q4" }, new(A) { Machines = [] },
            new(A) { Machines = ["a:b"] }, new(A) { Machines = ["b", "b"] }, new(A) { Machines = [null!] }, new(A) { Machines = ["sam"] },
        ];
        Assert.All(wrong, tuning => Assert.Throws<ActRefusedException>(() => Tune(now, tuning)));
        Tune(now, new(A) { Machines = ["worker-1"] });
    }

    [Fact]
    public void Up_to_256_models_can_be_tuned()
    {
        var now = Change.Of(new SetVoters([A]) { Ensemble = "Pair:1=ü" }, People.Configuration.WithVoters([A]).WithAlone(true)).After;
        var refused = Assert.Throws<ActRefusedException>(() =>
        {
            for (var i = 0; i < 300; i++)
                now = Tune(now, Full with { Expert = ExpertId.Parse($"qwen3-coder-30b-instruct-q4_k_m-{i}") }).After;
        });
        Assert.Contains("At most 256 models", refused.Message);
        Assert.Equal((A, A, true), (now.Voters.Single(), now.EnsembleVoters["Pair:1=ü"].Single(), now.AllowsAlone));
        Assert.Throws<ActRefusedException>(() => Change.Of(new SetVoters([A]), now));
    }

    private static Change Tune(MeshConfiguration before, ModelTuning tuning) => Change.Of(new TuneModels([tuning]), before);
}
