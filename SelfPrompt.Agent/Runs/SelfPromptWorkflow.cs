using Dapr.Workflow;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Proposing;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.Runs.Children;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using static SelfPrompt.Agent.Runs.Steps.StepCalls;

namespace SelfPrompt.Agent.Runs;

/// <summary>
/// The loop: observe, analyse, propose, validate, review, apply, measure, keep or undo. Each step is an entry of the ledger by its own id, so that it is done once whoever dies; what the mesh
/// is changed by is governance's, after people said yes.
/// </summary>
internal sealed class SelfPromptWorkflow : Workflow<RunInput, RunReport>
{
    public override async Task<RunReport> RunAsync(WorkflowContext context, RunInput input)
    {
        var report = new RunReport(input.Run, input.Kind, RunOutcome.Stopped, "");
        try
        {
            report = input.Waiting is { } waiting ? await ReviewedAsync(context, input, waiting)
                : input.Kinds?.Contains(TaskKind.Waiting) == true ? await DelegatedAsync(context, input)
                : await LookedAsync(context, input);
        }
        catch (WorkflowTaskFailedException failed)
        {
            report = report with { Outcome = RunOutcome.Failed, Summary = failed.FailureDetails.ErrorMessage };
        }
        // Nothing yet: it goes on waiting as another history.
        return report.Summary.Length == 0 ? report : await context.CallActivityAsync<RunReport>(StoredActivityNames.EndRun, report, Retry);
    }

    /// <summary>Each cause of waiting gets a child workflow. The other tasks need the whole mix, and stay in this one.</summary>
    private static async Task<RunReport> DelegatedAsync(WorkflowContext context, RunInput input)
    {
        var assigned = await context.StepAsync<Assignment>(nameof(AssignActivity), input);
        if (assigned.Value is not { } assignment)
            return Stopped(Nothing(input), assigned);
        var report = assignment.Children.Count == 0 ? await LookedAsync(context, input)
            : await WithChildrenAsync(context, input with { Children = assignment.Children }, assignment.Unstarted);
        return assignment.Advice.Length == 0 || report.Summary.Length == 0 ? report
            : report.Outcome == RunOutcome.Nothing ? report with { Outcome = RunOutcome.Advised, Summary = assignment.Advice }
            : report with { Summary = $"{report.Summary} {assignment.Advice}" };
    }

    private static async Task<RunReport> WithChildrenAsync(WorkflowContext context, RunInput input, IReadOnlyList<ChildInput> unstarted)
    {
        var family = new Family(input.Run, input.Children!);
        Task[] children = [.. unstarted.Select(child => context.CallChildWorkflowAsync<RunReport>(
            nameof(TrialWorkflow), child, new ChildWorkflowTaskOptions(InstanceOf(child.Run.Run))))];
        var gathered = await context.StepAsync<Family>(nameof(GatherActivity), family);
        var own = gathered.Stop is null ? await LookedAsync(context, input) : Stopped(Nothing(input), gathered);
        StepResult<RunReport> joined;
        do
            joined = await context.StepAsync<RunReport>(nameof(JoinActivity), family);
        while (joined is { Value: null, Stop: null });
        if (joined.Value is not { } theirs)
            return Stopped(own, joined);
        try
        {
            await Task.WhenAll(children);
        }
        catch (WorkflowTaskFailedException)
        {
            // The watchdog has restarted that child, and the ledger has its end.
        }
        return own.Outcome == RunOutcome.Nothing ? theirs with { Kind = input.Kind, Spent = own.Spent }
            : own with { Outcome = own.Outcome == RunOutcome.NotValid ? theirs.Outcome : own.Outcome, Summary = $"{own.Summary} {theirs.Summary}" };
    }

    private static RunReport Nothing(RunInput input) => new(input.Run, input.Kind, RunOutcome.Nothing, "Nothing was found that could be better.");

    private static async Task<RunReport> LookedAsync(WorkflowContext context, RunInput input)
    {
        var report = Nothing(input);
        if (input.Kind == TaskKind.Waiting)
            return report;
        // 1. Observe.
        var seen = await context.CallActivityAsync<StepResult<string>>(nameof(ObserveActivity), input, Retry);
        if (seen.Stop is not null)
            return Stopped(report, seen);
        // 2. Analyse: findings, made by code.
        var found = await context.CallActivityAsync<StepResult<IReadOnlyList<Finding>>>(nameof(AnalyseActivity), new AnalyseInput(input, seen.Artifact!, seen.Spent), Retry);
        if (found.Stop is not null)
            return Stopped(report, found);
        if (found.Value is not { Count: > 0 } findings)
            return report with { Spent = found.Spent };
        // 3. Propose: a model chooses and words.
        var chosen = await context.CallActivityAsync<StepResult<FindingOrder>>(nameof(ChooseActivity), new ChooseInput(input, findings, found.Spent), Retry);
        if (chosen.Stop is not null)
            return Stopped(report, chosen);
        // 4. Validate, away from traffic, on what the analysis did not see.
        var (spent, refusals) = (chosen.Spent, "");
        var order = chosen.Value!.Order.Take(input.MostTried).Select(id => findings.First(f => f.Id == id)).ToArray();
        for (var number = 1; number <= order.Length; number++)
        {
            var finding = order[number - 1];
            var tried = await context.CallActivityAsync<StepResult<Validation>>(nameof(ValidateActivity), new ValidateInput(input, number, finding, seen.Artifact!, spent), Retry);
            if (tried.Stop is not null)
                return Stopped(report with { Finding = finding }, tried);
            spent = tried.Spent;
            if (!tried.Value!.Holds)
            {
                refusals += $"{(refusals.Length > 0 ? " " : "")}{finding.Id}: {tried.Value.Reason}";
                continue;
            }
            // 5. Review: it is handed in, people decide.
            var about = report with { Finding = finding, Promised = tried.Value.Promise };
            var submitted = await context.CallActivityAsync<StepResult<Submission>>(nameof(SubmitActivity), new SubmitInput(input, finding, tried.Value, number == 1 ? chosen.Value.Words : "", spent), Retry);
            if (submitted.Stop is not null)
                return Stopped(about, submitted);
            return submitted.Value!.Hash is { } hash
                ? await ReviewedAsync(context, input, new(finding, tried.Value, hash, seen.Artifact!, submitted.Spent))
                : about with { Outcome = RunOutcome.NotTaken, Summary = submitted.Value.Refusal!, Spent = submitted.Spent };
        }
        return report with { Outcome = RunOutcome.NotValid, Summary = refusals, Finding = order[0], Spent = spent };
    }

    private static async Task<RunReport> ReviewedAsync(WorkflowContext context, RunInput input, Waiting waiting)
    {
        // 6. Apply: governance tries it on a share of the sessions, and promotes or undoes it.
        // A parent keeps its history, because its children report to that.
        var isParent = input.Children is not null;
        for (var look = 0; isParent || look < LooksPerHistory; look++)
        {
            var outcome = await context.CallActivityAsync<ProposalOutcome>(
                nameof(OutcomeActivity), new LookInput(input.Run, waiting.Proposal, EndsAtHalt: isParent), Retry);
            if (outcome.IsOver)
                return await OverAsync(context, input, waiting, outcome);
            await context.CreateTimer(input.Look);
        }
        context.ContinueAsNew(input with { Waiting = waiting });
        return new(input.Run, input.Kind, RunOutcome.Stopped, "");
    }

    private static async Task<RunReport> OverAsync(WorkflowContext context, RunInput input, Waiting waiting, ProposalOutcome outcome)
    {
        var (finding, validation, hash, observation, spent) = waiting;
        var report = new RunReport(input.Run, input.Kind, outcome.IsUndone ? RunOutcome.Undone : RunOutcome.NotTaken, $"{outcome.Status}: {outcome.Reason}", finding, validation.Promise, Proposal: hash, Spent: spent);
        if (!outcome.IsInForce)
            return outcome.IsHalted ? report with { Outcome = RunOutcome.Stopped } : report;
        // What is this agent's own to do once people said yes.
        await context.CallActivityAsync<bool>(nameof(AcceptActivity), new AcceptInput(input.Run, finding, spent), Retry);
        // 7. Measure what was promised.
        var measured = await context.CallActivityAsync<StepResult<Measurement>>(nameof(MeasureActivity), new MeasureInput(input, finding, validation.Promise, observation, hash, spent), Retry);
        if (measured.Stop is not null)
            return Stopped(report, measured);
        var (effect, isKept, reason) = measured.Value!;
        report = report with { Measured = effect, Summary = reason, Spent = measured.Spent };
        // 8. Keep, or propose the way back.
        if (isKept)
            return report with { Outcome = effect is null ? RunOutcome.Accepted : RunOutcome.Kept };
        var undo = await context.CallActivityAsync<StepResult<Submission>>(
            StoredActivityNames.ProposeUndo, new UndoInput(input, finding, observation, reason, measured.Spent), Retry);
        return report with
        {
            Outcome = RunOutcome.Broken,
            Summary = $"{reason} {(undo.Value?.Hash is null ? $"Its undoing could not be proposed: {undo.Value?.Refusal ?? undo.Stop}" : "Its undoing is proposed.")}",
            Undo = undo.Value?.Hash,
        };
    }
}
