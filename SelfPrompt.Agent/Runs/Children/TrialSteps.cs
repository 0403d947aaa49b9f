using Dapr.Workflow;
using Mesh.Contracts.Labels;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Tasks.Waits;

namespace SelfPrompt.Agent.Runs.Children;

/// <param name="Trial">Null: the change does not hold.</param>
public sealed record Replayed(Trial? Trial, string Reason);

/// <summary>Replays the records again for the child's own machines, and keeps the rates from before the change.</summary>
internal sealed class ReplayActivity(StepServices steps, RequestRecords records) : WorkflowActivity<ChildInput, StepResult<Replayed>>
{
    public const string Step = "validate-1";

    public override Task<StepResult<Replayed>> RunAsync(WorkflowActivityContext context, ChildInput input) =>
        steps.RunAsync(input.Run.Run, Step, new(), async gate =>
        {
            var replayed = await gate.CallAsync(ToolTable.ReadMesh, new { path = "mesh/why", input.Remedy.Machines }, Label.Derived, 0,
                stop => ReplayAsync(input.Remedy, stop), CancellationToken.None);
            return (replayed, $"{(replayed.Trial?.Remedy ?? input.Remedy).Finding.Text} {replayed.Reason}", (string?)null);
        });

    private async Task<Replayed> ReplayAsync(Remedy found, CancellationToken cancellationToken)
    {
        var report = await records.WhyAsync(found.Machines, cancellationToken);
        if (report.Causes.FirstOrDefault(one => one.Id == found.Finding.Id) is not { } cause
            || Remedy.Of(cause) is not { Finding.Promise.Gain: > 0 } remedy
            || remedy.Machines.Except(found.Machines).Any() || !Conflicts.Between(remedy.Finding.Operation, found.Finding.Operation))
            return new(null, "A second replay on its machines did not confirm the gain.");
        var trial = new Trial(remedy, Baseline.Of(await records.SinceAsync(report.Since, remedy.Models, cancellationToken)));
        return trial.Baseline.Rates.Count == 0 ? new(null, "No earlier answers are left to compare with.") : new(trial, trial.Replayed);
    }
}

public sealed record ProposeTrialInput(RunInput Run, Trial Trial, Spent Spent);

internal sealed class ProposeTrialActivity(StepServices steps, Submitting submitting) : WorkflowActivity<ProposeTrialInput, StepResult<Submission>>
{
    public override Task<StepResult<Submission>> RunAsync(WorkflowActivityContext context, ProposeTrialInput input) =>
        steps.RunAsync(input.Run.Run, LoggedRun.Review, input.Spent, async gate =>
        {
            var finding = input.Trial.Remedy.Finding;
            var submitted = await submitting.SubmitAsync(
                input.Run, finding.Id, finding.Operation, finding.Label, input.Trial.Reason, gate, CancellationToken.None);
            return (submitted, submitted.Hash is { } hash ? $"Proposed as {hash}." : $"The proposal was refused: {submitted.Refusal}", submitted.Hash);
        });
}

/// <summary>Undoes a trial whose gain is missing.</summary>
internal sealed class EndTrialActivity(StepServices steps, Submitting submitting) : WorkflowActivity<RunReport, StepResult<Submission>>
{
    public override Task<StepResult<Submission>> RunAsync(WorkflowActivityContext context, RunReport input) =>
        steps.RunAsync(input.Run, LoggedRun.Undo, input.Spent ?? new(), async gate =>
        {
            var submitted = await submitting.EndTrialAsync(input.Proposal!, input.Summary, gate, CancellationToken.None);
            return (submitted, submitted.Hash is { } hash ? $"The trial ends with {hash}, which needs no votes." : submitted.Refusal!, submitted.Hash);
        });
}
