using Governance.Workflows.Tests.Faults;
using Mesh.Contracts.Records;
using Mesh.Governance.Acts;
using Mesh.Testing.Sidecars;
using SelfPrompt.Agent.Api;
using SelfPrompt.Agent.Findings;

namespace Governance.Workflows.Tests.SelfImprovement;

public abstract class ParallelAgentFacts<TLab>(TLab lab) : IClassFixture<TLab> where TLab : AgentLab
{
    [SkippableFact]
    public async Task Five_agents_work_at_once_a_halt_stops_all_and_the_trials_that_it_leaves_are_measured()
    {
        Reset();
        for (var i = 0; i < 280; i++)
            if (i < 5)
                lab.Fleet.Expire($"on-pc{i}", $"pc{i}");
            else
                lab.Fleet.With(day => day.Model($"on-pc{i}", $"pc{i}").Ask($"on-pc{i}", i));
        var release = new TaskCompletionSource();
        lab.Fleet.MayReplay = release.Task;
        var parent = await lab.BeginAsync();
        // No replay is answered until all five have asked for theirs.
        await lab.RunsAsync(_ => lab.Fleet.Replaying.Count == 5);
        release.SetResult();
        var children = await lab.StepAsync(parent, "review");
        Assert.Equal(["pc0", "pc1", "pc2", "pc3", "pc4"], children.SelectMany(child => child.Machines!).Order());
        foreach (var child in children[..4])
            await ApproveAsync(child);

        var halt = await lab.People.HaltAsync("ben");
        foreach (var run in children.Select(child => child.Run).Append(parent))
            Assert.Matches("^(stopped|undone)$", (await lab.EndAsync(run)).Outcome);
        Assert.All(await lab.RunsAsync(_ => true), run => Assert.True(run.IsOver));
        lab.Agent.Kill();
        await lab.People.ResumeAsync(halt, "ada", "cleo");

        // The halt has undone the last three changes. The first is in force, and the fifth is still open.
        var resumed = (await lab.RunsAsync(runs => runs.Count(run => !run.IsOver) == 2)).Where(run => !run.IsOver)
            .ToDictionary(run => run.Proposal!);
        await ApproveAsync(resumed[children[4].Proposal!]);
        foreach (var child in new[] { children[0], children[4] })
        {
            lab.Fleet.AskWithPauses($"on-{child.Machines![0]}");
            Assert.Equal("kept", (await lab.EndAsync(resumed[child.Proposal!].Run)).Outcome);
        }
    }

    [SkippableFact]
    public async Task A_change_without_a_gain_is_undone_despite_crashes_and_is_not_proposed_again()
    {
        Reset();
        lab.Fleet.Expire("vain", "pc10");
        var parent = await lab.BeginAsync();
        await lab.StepAsync(parent, "waiting");
        lab.Agent.Kill();
        var child = Assert.Single(await lab.StepAsync(parent, "review"));
        lab.Fleet.Fetching = ["pc10"];
        await ApproveAsync(child);
        await lab.StepAsync(child.Run, "fetching");
        lab.Fleet.Ask("vain", queue: 500);
        await lab.Workflows.TerminateWorkflowAsync($"selfprompt-{parent}");
        lab.Agent.Kill();
        lab.Fleet.Fetching = [];
        await lab.StepAsync(child.Run, "fetched");
        lab.Fleet.AskWithPauses("vain", queue: 5);
        var line = await lab.EndAsync(child.Run);
        Assert.Equal(("undone", false, 0), (line.Outcome, line.Kept, Math.Round(line.Measured!.Gain, 3)));
        Assert.DoesNotContain((await lab.People.ConfigurationAsync()).Tunings, tuning => tuning.Expert.Value == "vain");
        Assert.Equal("undone", (await lab.EndAsync(parent)).Outcome);

        Reset();
        lab.Fleet.Expire("vain", "pc10");
        Assert.Contains("not proposed again", (await lab.EndAsync(await lab.BeginAsync())).Summary);
    }

    [SkippableFact]
    public async Task Runs_at_the_same_instant_make_one_proposal_and_leave_an_overlapping_cause_for_later()
    {
        Reset();
        lab.Fleet.Expire("one", "pc20");
        lab.Fleet.Expire("other", "pc20");
        for (var round = 0; round < 2; round++)
        {
            Assert.Equal([TaskKind.Waiting], await lab.NewsAsync());
            var parents = await Task.WhenAll(lab.BeginAsync(), lab.BeginAsync(), lab.BeginAsync());
            var runs = await lab.RunsAsync(all => all.Count(run => parents.Contains(run.Run) && run.Status is "review" or "advice") == 3);
            var child = Assert.Single(runs, run => parents.Contains(run.Parent));
            Assert.Empty(await lab.NewsAsync());
            await lab.People.VoteAsync(child.Proposal!, VoteChoice.Reject, "ben", "cleo");
            Assert.Equal("not_taken", (await lab.EndAsync(child.Parent!)).Outcome);
        }
        Assert.Empty(await lab.NewsAsync());
    }

    [SkippableFact]
    public async Task A_cause_that_only_people_can_cure_is_named_without_its_key()
    {
        Reset();
        lab.Fleet.With(day => day.Model("coder", "pc30").AskOften("coder", record =>
            record with { Key = "dora", PromptTokens = 9000, ReadSeconds = 45, CacheMiss = new(MissReason.StartChanged, 8000, 10) }));
        Assert.Empty(await lab.NewsAsync());
        var line = await lab.EndAsync(await lab.BeginAsync());
        Assert.Equal(("advice", null), (line.Outcome, line.Proposal));
        Assert.Contains("'coder'", line.Summary);
        Assert.DoesNotContain("dora", line.Summary);
    }

    [SkippableFact]
    public async Task Failures_are_reported_although_nothing_can_be_proposed()
    {
        Reset();
        lab.Fleet.With(day => day.Model("broken", "pc31").AskOften("broken", record =>
            record with { Outcome = RequestOutcome.Failed, Error = "server_error" }));
        var line = await lab.EndAsync(await lab.BeginAsync());
        Assert.Equal(("advice", null), (line.Outcome, line.Proposal));
        Assert.Matches("12 requests for 'broken' failed.*mesh doctor", line.Summary);
    }

    [SkippableFact]
    public async Task A_refusal_is_news_for_one_task_until_that_has_run()
    {
        Reset();
        lab.Fleet.Refusals = [new(DateTimeOffset.UtcNow, "wrong_key", null, "127.0.0.1", "/v1/models")];
        Assert.Equal([TaskKind.SecurityLogAnalysis], await lab.NewsAsync());
        await lab.EndAsync(await lab.BeginAsync("security_log_analysis"));
        Assert.Empty(await lab.NewsAsync());
    }

    private void Reset()
    {
        Skip.If(lab.Missing is not null, lab.Missing);
        lab.Fleet.With(day => day.Records.RemoveAll(_ => true));
    }

    private async Task ApproveAsync(RunView child)
    {
        await lab.People.VoteAsync(child.Proposal!, VoteChoice.Approve, "ben", "cleo");
        await lab.StepAsync(child.Run, "applied");
    }
}

public sealed class EmbeddedAgentLab() : AgentLab(() => new EmbeddedProcesses(comesBack: true), null);

public sealed class DaprdAgentLab() : AgentLab(() => new DaprdProcesses(comesBack: true, hasScheduler: true), DaprPrograms.Missing);

[Collection(nameof(FaultCollection)), Trait("Suite", "Full")]
public sealed class ParallelAgentsOnTheEmbeddedSidecarTests(EmbeddedAgentLab lab) : ParallelAgentFacts<EmbeddedAgentLab>(lab);

[Collection(nameof(FaultCollection)), Trait("Suite", "Full")]
public sealed class ParallelAgentsOnDaprdTests(DaprdAgentLab lab) : ParallelAgentFacts<DaprdAgentLab>(lab);
