using Mesh.Contracts.Observations;
using Mesh.Ensemble;
using Mesh.Governance.Configurations;
using Mesh.Governance.Operations;
using Mesh.Sampling;
using Mesh.Testing;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Tasks.SchedulerOptimization;
using SelfPrompt.Agent.Tasks.TestGeneration;
using SelfPrompt.Agent.Tasks.Trials;
using SelfPrompt.Agent.Texts;

namespace SelfPrompt.Agent.Tests.Tasks.SchedulerOptimization;

public sealed class SchedulerOptimizationTaskTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private SchedulerOptimizationTask Task => new(new(Sightings.Cases(_folder.Path)));

    [Fact]
    public async Task A_deadline_that_drops_the_experts_is_its_own_cause_and_the_shortest_repair_is_found()
    {
        using var mesh = new SyntheticMesh { Own = new(MinimumDeadlineMs: 5) };
        var seen = Dropping(mesh);
        var finding = Assert.Single(await Task.AnalyseAsync(seen, mesh, default));
        Assert.Equal(new() { ["minimum_deadline_ms"] = 25 }, Assert.IsType<SetEnsemble>(finding.Operation).Ensemble);
        Assert.Contains("deadline is too short", finding.Text);
        var validation = await Task.ValidateAsync(finding, seen, mesh, default);
        Assert.True(validation.Holds, validation.Reason);
        mesh.Own = mesh.With(TrialSettings.Of(finding.Operation));
        var measured = await Task.MeasureAsync(finding, seen, mesh, default);
        Assert.True(measured!.IsGain);
        Assert.Equal(0, measured.With);
    }

    [Fact]
    public async Task Time_that_more_experts_cost_is_saved_where_they_add_nothing()
    {
        // Of over-selection nothing comes but time.
        using var mesh = new SyntheticMesh { Own = new(OverSelection: 2), ExpertMs = 2 };
        var seen = Sightings.Of(mesh);
        var finding = Assert.Single(await Task.AnalyseAsync(seen, mesh, default));
        Assert.True(finding.Promise is { Unit: "ms", IsGain: true });
        Assert.True((await Task.ValidateAsync(finding, seen, mesh, default)).Holds);
    }

    [Fact]
    public async Task Speed_is_not_bought_with_likelihood()
    {
        // With all experts alike each one less is a loss, and two are twice as fast.
        using var mesh = new SyntheticMesh { Own = new(K: 6, Gate: "uniform"), ExpertMs = 4 };
        var seen = Sightings.Of(mesh);
        Assert.DoesNotContain(await Task.AnalyseAsync(seen, mesh, default), f => f.Operation is SetEnsemble set && set.Ensemble["k"] is 1d or 2d);
        var planted = new Finding("planted", Task.Kind, "Faster.", new SetEnsemble(new() { ["k"] = 1 }), new("token_p50_ms", "ms", 30, 10, 20, 19, 21, 14), 1, 1);
        var validation = await Task.ValidateAsync(planted, seen, mesh, default);
        Assert.False(validation.Holds);
        Assert.Contains("nats", validation.Reason);
    }

    [Fact]
    public async Task A_planted_candidate_that_is_no_faster_dies_in_validation()
    {
        using var mesh = new SyntheticMesh();
        var planted = new Finding("planted", Task.Kind, "Faster.", new SetEnsemble(new() { ["deadline_factor"] = 1.5 }), new("token_p99_ms", "ms", 30, 10, 20, 19, 21, 14), 1, 1);
        Assert.False((await Task.ValidateAsync(planted, Sightings.Of(mesh), mesh, default)).Holds);
    }

    /// <summary>The level is one run in a hundred, so of 40 runs more than two do in less than one case of a hundred; and a gain has to be a twentieth of the time besides.</summary>
    [Fact]
    public async Task A_mesh_without_faults_yields_nothing()
    {
        var found = 0;
        for (var seed = 1; seed <= 40; seed++)
        {
            using var mesh = new SyntheticMesh(seed);
            found += (await Task.AnalyseAsync(Sightings.Of(mesh), mesh, default)).Count;
        }
        Assert.InRange(found, 0, 2);
    }

    [Fact]
    public async Task A_few_late_answers_are_no_short_deadline()
    {
        using var mesh = new SyntheticMesh();
        Assert.Empty(SchedulerCandidates.ForDeadline(Sightings.Of(mesh)));
        Assert.NotEmpty(SchedulerCandidates.ForDeadline(Dropping(mesh) with { Settings = Sightings.Of(mesh).Settings with { MinimumDeadline = TimeSpan.FromMilliseconds(5) } }));
        Assert.All(SchedulerCandidates.ForSpeed(Sightings.Of(mesh)), c => Assert.Empty(ConfigurationCheck.Faults(c)));
    }

    [Fact]
    public async Task What_breaks_an_accepted_case_does_not_hold()
    {
        using var mesh = new SyntheticMesh { Own = new(K: 6, Gate: "evidence"), ExpertMs = 4 };
        Sightings.Cases(_folder.Path).Append([new("What is 17 + 25?", CaseCheck.LogProbability, 1, 8, Least: -1.6)]);
        var planted = new Finding("planted", Task.Kind, "Faster.", new SetEnsemble(new() { ["k"] = 1 }), new("token_p50_ms", "ms", 30, 10, 20, 19, 21, 14), 1, 1);
        Assert.False((await Task.ValidateAsync(planted, Sightings.Of(mesh), mesh, default)).Holds);
    }

    [Fact]
    public async Task Where_texts_have_no_scores_nothing_is_tried_and_it_is_said()
    {
        using var mesh = new SyntheticMesh { Own = new(OverSelection: 2), ExpertMs = 2 };
        var seen = Sightings.Of(mesh) with { Settings = Sightings.Of(mesh).Settings with { Mix = MixMode.Geometric } };
        Assert.Empty(await Task.AnalyseAsync(seen, mesh, default));
        Assert.Contains("Nothing can be scored", (await Task.ValidateAsync(Idea(new() { ["over_selection"] = 0 }), seen, mesh, default)).Reason);
        Assert.Equal(0, mesh.Calls);
    }

    [Fact]
    public async Task An_idea_that_is_faster_by_a_worse_gate_is_judged_on_texts()
    {
        // What it answers it likes itself: only texts tell that the mixture is worse.
        using var mesh = new SyntheticMesh { Own = new(OverSelection: 2), ExpertMs = 4 };
        var validation = await Task.ValidateAsync(Idea(new() { ["over_selection"] = 0, ["gate"] = "uniform" }), Sightings.Of(mesh), mesh, default);
        Assert.False(validation.Holds);
        Assert.Contains("may cost", validation.Reason);
        Assert.True((await Task.ValidateAsync(Idea(new() { ["over_selection"] = 0 }), Sightings.Of(mesh), mesh, default)).Holds);
    }

    [Fact]
    public async Task What_no_request_brings_back_is_not_measured_against_itself()
    {
        using var mesh = new SyntheticMesh();
        Assert.Null(await Task.MeasureAsync(Idea(new() { ["speculation"] = 4 }), Sightings.Of(mesh), mesh, default));
        Assert.Equal(0, mesh.Calls);
    }

    [Fact]
    public async Task A_prompt_without_an_answer_is_left_out_of_all_settings()
    {
        using var mesh = new SyntheticMesh { IsTooLong = prompt => prompt.StartsWith("Define") };
        var prompts = HeldOutPrompts.Of(TextPart.Analysis);
        var samples = await SpeedTrial.RunAsync(mesh, prompts, [null, null], default);
        Assert.All(samples, s => Assert.Equal(prompts.Where(p => !p.StartsWith("Define")), s.Prompts));
        Assert.All(samples, s => Assert.Equal(s.Prompts.Count, s.Answers.Count));
    }

    public void Dispose() => _folder.Dispose();

    private Finding Idea(EnsembleSettings settings) => new("idea", Task.Kind, "Somebody's.", new SetEnsemble(settings), null, 0, 0);

    private static MeshObservation Dropping(SyntheticMesh mesh) =>
        Sightings.Of(mesh).With((RouterObservations r) => r with { Experts = [.. r.Experts.Select(e => e with { Dropped = e.Asked / 2 })] });
}
