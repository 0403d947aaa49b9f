using Dapr.Workflow;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using static SelfPrompt.Agent.Runs.Steps.StepCalls;

namespace SelfPrompt.Agent.Runs.Children;

/// <summary>A child run: replay, propose as a trial, measure people's requests, keep or undo. It asks no model.</summary>
internal sealed class TrialWorkflow : Workflow<ChildInput, RunReport>
{
    public override async Task<RunReport> RunAsync(WorkflowContext context, ChildInput input)
    {
        var report = new RunReport(input.Run.Run, TaskKind.Waiting, RunOutcome.Failed, "", input.Remedy.Finding);
        try
        {
            var ended = input.Resumed is { } resumed
                ? await WatchAsync(context, new(report.Run, resumed.Trial, resumed.Proposal), report)
                : await ProposeAsync(context, input, report);
            if (ended is null)
            {
                // The next history finds the finished steps in the ledger.
                context.ContinueAsNew(input);
                return report;
            }
            report = ended;
        }
        catch (WorkflowTaskFailedException failed)
        {
            report = report with { Summary = failed.FailureDetails.ErrorMessage };
        }
        return await context.CallActivityAsync<RunReport>(StoredActivityNames.EndRun, report, Retry);
    }

    private static async Task<RunReport?> ProposeAsync(WorkflowContext context, ChildInput input, RunReport report)
    {
        var replayed = await context.StepAsync<Replayed>(nameof(ReplayActivity), input);
        if (replayed.Stop is not null)
            return Stopped(report, replayed);
        if (replayed.Value!.Trial is not { } trial)
            return report with { Outcome = RunOutcome.NotValid, Summary = replayed.Value.Reason };
        var submitted = await context.StepAsync<Submission>(nameof(ProposeTrialActivity), new ProposeTrialInput(input.Run, trial, replayed.Spent));
        if (submitted.Stop is not null)
            return Stopped(report, submitted);
        return submitted.Value!.Hash is { } hash
            ? await WatchAsync(context, new(report.Run, trial, hash), report with { Spent = submitted.Spent })
            : report with { Outcome = RunOutcome.NotTaken, Summary = submitted.Value.Refusal! };
    }

    private static async Task<RunReport?> WatchAsync(WorkflowContext context, WatchTrialInput input, RunReport report)
    {
        report = report with { Finding = input.Trial.Remedy.Finding, Promised = input.Trial.Promise, Proposal = input.Proposal };
        for (var look = 0; look < LooksPerHistory; look++)
        {
            var watched = await context.StepAsync<TrialEnd>(nameof(WatchTrialActivity), input);
            if (watched.Stop is not null)
                return Stopped(report, watched);
            if (watched.Value is not { } end)
                continue;
            report = report with { Outcome = end.Outcome, Summary = end.Reason, Measured = end.Effect };
            return end.Outcome == RunOutcome.Broken ? await UndoAsync(context, report) : report;
        }
        return null;
    }

    private static async Task<RunReport?> UndoAsync(WorkflowContext context, RunReport report)
    {
        var undo = await context.StepAsync<Submission>(nameof(EndTrialActivity), report);
        if (undo.Stop is not null)
            return Stopped(report, undo);
        if (undo.Value!.Hash is not { } hash)
            return report with { Summary = $"{report.Summary} It could not be undone: {undo.Value.Refusal}" };
        var outcome = await context.CallActivityAsync<ProposalOutcome>(nameof(OutcomeActivity),
            new LookInput(report.Run, hash, EndsAtHalt: true), Retry);
        return !outcome.IsOver ? null : report with
        {
            Outcome = outcome.IsInForce ? RunOutcome.TrialUndone : outcome.IsHalted ? RunOutcome.Stopped : RunOutcome.Broken,
            Summary = $"{report.Summary} {(outcome.IsInForce ? "The change was undone." : $"It could not be undone: {outcome.Reason}")}",
            Undo = hash,
        };
    }
}
