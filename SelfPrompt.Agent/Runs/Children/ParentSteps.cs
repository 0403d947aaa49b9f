using Dapr.Workflow;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;

namespace SelfPrompt.Agent.Runs.Children;

/// <summary>Asks why people wait, and begins the children. A healthy mesh gets no entry for that.</summary>
internal sealed class AssignActivity(StepServices steps, RunLog log, Assignments assignments, ChildLog children, DaprWorkflowClient workflows)
    : WorkflowActivity<RunInput, StepResult<Assignment>>
{
    private const string Step = "waiting";

    public override Task<StepResult<Assignment>> RunAsync(WorkflowActivityContext context, RunInput input) =>
        steps.TryAsync<Assignment>(input.Run, Step, async gate =>
        {
            var run = (await log.FindAsync(input.Run, CancellationToken.None))!;
            var made = run.Steps.Count > 1 ? new([], "") : await gate.CallAsync(
                ToolTable.ReadMesh, new { path = "mesh/why" }, Label.Derived, 0,
                stop => assignments.AssignAsync(input, stop), CancellationToken.None);
            if (run.Find(Step) is null && made is { Children: [], Advice: "" })
                return made;
            var summary = $"{made.Children.Count switch { 0 => "", 1 => "Began 1 task.", var count => $"Began {count} tasks." }} {made.Advice}".Trim();
            var (record, _) = await log.OnceAsync(
                input.Run, Step, gate, () => Task.FromResult((made, summary, (string?)null)), CancellationToken.None);
            return run.HasStartedChildren ? record.Result : record.Result with { Unstarted = await UnstartedAsync(record.Result.Children) };
        });

    /// <summary>A parent that was restarted may have started some before, and daprd waits for ever for an id that is taken.</summary>
    private async Task<List<ChildInput>> UnstartedAsync(IReadOnlyList<string> ids)
    {
        var unstarted = new List<LoggedRun>();
        foreach (var id in ids)
            if (await log.FindAsync(id, CancellationToken.None) is { IsOver: false } child
                && await workflows.GetWorkflowStateAsync(StepCalls.InstanceOf(id), false) is not { Exists: true })
                unstarted.Add(child);
        return await children.InputsAsync(unstarted, CancellationToken.None);
    }
}

public sealed record Family(string Run, IReadOnlyList<string> Children);

/// <summary>Waits until each child has proposed or ended, and writes a step for each.</summary>
internal sealed class GatherActivity(StepServices steps, RunLog log, ChildLog children, MeshWatch watch)
    : WorkflowActivity<Family, StepResult<Family>>
{
    /// <summary>The watchdog cares for a lost child only after these steps.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public override Task<StepResult<Family>> RunAsync(WorkflowActivityContext context, Family input) => steps.TryAsync<Family>(input.Run, "tasks", async _ =>
    {
        LoggedRun[] runs = [];
        await watch.UntilAsync(
            async stop => (runs = await log.FindAsync(input.Children, stop)).All(run => ResultOf(run) is not null) ? runs : null, limit: Timeout);
        foreach (var (index, run) in runs.Index())
        {
            var finding = (await children.InputAsync(run, CancellationToken.None))?.Remedy.Finding.Text;
            await log.WriteAsync(
                input.Run, LoggedRun.ChildStep + (index + 1),
                $"Run {run.Id[..12]}: {finding} {ResultOf(run)?.Summary ?? "It is still being tested."}",
                null, ResultOf(run)?.Proposal, CancellationToken.None);
        }
        return input;
    });

    private static SelfStep? ResultOf(LoggedRun run) => run.Find(LoggedRun.Review) ?? run.Find(SelfStep.Last);
}

/// <summary>Waits until all children have ended. It asks the ledger, because a restarted child no longer reports to its parent.</summary>
internal sealed class JoinActivity(StepServices steps, RunLog log, MeshWatch watch, RunProgress progress)
    : WorkflowActivity<Family, StepResult<RunReport>>
{
    /// <summary>The parent gets the first of these that a child has.</summary>
    private static readonly string[] Outcomes =
    [
        RunOutcome.Failed, RunOutcome.Stopped, RunOutcome.Broken, RunOutcome.TrialUndone, RunOutcome.Undone, RunOutcome.Kept, RunOutcome.NotTaken,
    ];

    public override Task<StepResult<RunReport>> RunAsync(WorkflowActivityContext context, Family input) => steps.TryAsync(input.Run, "tasks", async _ =>
    {
        var isInReview = (await log.FindAsync(input.Run, CancellationToken.None))!.Find(LoggedRun.Review) is not null;
        return await watch.UntilAsync(async stop =>
        {
            progress.Touch(input.Run);
            var runs = await log.FindAsync(input.Children, stop);
            var proposal = runs.Select(run => run.Find(LoggedRun.Review)?.Proposal).FirstOrDefault(hash => hash is not null);
            // `mesh selfprompt run` returns at this step.
            if (!isInReview && proposal is not null)
            {
                await log.WriteAsync(input.Run, LoggedRun.Review, "The approvers decide.", null, proposal, stop);
                isInReview = true;
            }
            return runs.Any(run => !run.IsOver) ? null : new RunReport(
                input.Run, null, Outcomes.FirstOrDefault(outcome => runs.Any(run => run.Outcome == outcome), RunOutcome.NotValid),
                string.Join(' ',
                    runs.Select(run => $"Run {run.Id[..12]}, {run.Find(SelfStep.Last)!.Summary}").DefaultIfEmpty("Its tasks have ended.")),
                Proposal: proposal);
        });
    });
}
