using Dapr.Workflow;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Tasks.Waits;

namespace SelfPrompt.Agent.Runs.Children;

public sealed record WatchTrialInput(string Run, Trial Trial, string Proposal);

/// <param name="Outcome">One of <see cref="RunOutcome"/>.</param>
public sealed record TrialEnd(string Outcome, string Reason, Estimate? Effect = null);

/// <summary>Waits for the votes, then for people's requests, and judges those. Without a value, it must be called again.</summary>
internal sealed class WatchTrialActivity(
    StepServices steps, RunLog log, MeshClient mesh, MeshWatch watch, RequestRecords records, TrialStart start, RunProgress progress,
    TimeProvider time)
    : WorkflowActivity<WatchTrialInput, StepResult<TrialEnd>>
{
    private const string Applied = "applied", Fetching = "fetching", Fetched = "fetched", Measure = "measure";

    public override Task<StepResult<TrialEnd>> RunAsync(WorkflowActivityContext context, WatchTrialInput input) =>
        steps.TryAsync(input.Run, Measure, gate =>
        {
            DateTimeOffset? promoted = null;
            var judged = 0L;
            return watch.UntilAsync<TrialEnd>(async stop =>
            {
                progress.Touch(input.Run);
                var run = (await log.FindAsync(input.Run, stop))!;
                if (run.Find(Measure)?.Artifact is { } artifact && await log.ResultAsync<Measurement>(artifact, stop) is { } before)
                    return EndOf(before.Result);
                var proposal = await mesh.GetAsync($"governance/proposals/{input.Proposal}?wake=false", stop);
                var outcome = ProposalOutcome.Of(proposal);
                if (!outcome.IsOver)
                    return null;
                if (!outcome.IsInForce)
                    return new(outcome.IsUndone ? RunOutcome.TrialUndone : RunOutcome.NotTaken, $"{outcome.Status}: {outcome.Reason}");
                promoted ??= await start.PromotedAsync(proposal, stop);
                var (trial, isLast) = (input.Trial, time.GetUtcNow() - promoted >= Trial.MaxDuration);
                if (await CountsSinceAsync(run, trial, promoted.Value, isLast, stop) is not { } since)
                    return null;
                var newest = await records.NewestAsync(since, judged, stop);
                if (newest == judged && !isLast)
                    return null;
                judged = newest;
                if (trial.Judge(await records.SinceAsync(since, trial.Remedy.Models, stop), isLast) is not { } measured)
                    return null;
                var written = await log.OnceAsync(
                    input.Run, Measure, gate, () => Task.FromResult((measured, measured.Reason, (string?)null)), stop);
                return EndOf(written.Record.Result);
            });
        });

    private static TrialEnd EndOf(Measurement measured) =>
        new(measured.IsKept ? RunOutcome.Kept : RunOutcome.Broken, measured.Reason, measured.Effect);

    /// <summary>From when on requests count. Null: not yet.</summary>
    private async Task<DateTimeOffset?> CountsSinceAsync(
        LoggedRun run, Trial trial, DateTimeOffset promoted, bool isLast, CancellationToken cancellationToken)
    {
        await NoteAsync(Applied, $"The change is in force. The next {trial.Needed} requests show whether it helps.");
        if (!isLast && run.Find(Fetched) is null && await start.IsFetchingAsync(trial.Remedy.Machines, cancellationToken))
        {
            await NoteAsync(Fetching, "A machine is downloading a model. Requests do not count until it has finished.");
            return null;
        }
        // A resumed trial counts from its own first entry.
        var from = run.Find(Fetching) is null ? run.Steps[0].Created : await NoteAsync(Fetched, "Requests count from now on.") + 1;
        return DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(1000 * from, promoted.ToUnixTimeMilliseconds()));

        async Task<long> NoteAsync(string step, string summary) =>
            (run.Find(step) ?? (await log.WriteAsync(run.Id, step, summary, null, null, cancellationToken)).Act).Created;
    }
}
