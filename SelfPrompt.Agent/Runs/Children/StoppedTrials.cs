using Microsoft.Extensions.Options;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Runs.Children;

/// <summary>A halt ends every child, but undoes only the last changes. Afterwards a new child carries on each trial that is left.</summary>
internal sealed partial class StoppedTrials(
    ChildLog children, RunLog log, Observer observer, MeshWatch watch, Submitting submitting, StepServices steps,
    IOptions<SelfPromptOptions> options, TimeProvider time, ILogger<StoppedTrials> logger) : BackgroundService
{
    private const int MaxResumes = 5;

    /// <summary>Writes the first entries. The watchdog starts their workflows.</summary>
    /// <returns>False if some trial must be looked at again.</returns>
    public async Task<bool> ResumeAsync(CancellationToken cancellationToken)
    {
        var (known, isDone) = (await children.ListAsync(cancellationToken), true);
        var stopped = Array.FindAll(known, run => run.Outcome is RunOutcome.Stopped or RunOutcome.Failed
            && NextOf(run) is var next && known.All(other => other.Id != next));
        var proposals = stopped.Length == 0 ? [] : await observer.OwnAsync(cancellationToken);
        foreach (var run in stopped)
        {
            var hash = run.Steps.FirstOrDefault(step => step.Proposal is not null)?.Proposal;
            if (proposals.FirstOrDefault(one => one.Hash == hash && (one.IsOpen || one.Status == "promoted")) is not { } proposal)
                continue;
            if (await watch.IsHaltedAsync(rests: false, cancellationToken))
                return false;
            if (await SuccessorAsync(run, proposal.Hash, cancellationToken) is { } child)
                await children.BeginAsync(run.Parent!, child, cancellationToken);
            else if (proposal.IsOpen)
                isDone = false;
            else
                await submitting.EndTrialAsync(proposal.Hash, "The trial could not be measured.", steps.Gate(run.Id, new()), cancellationToken);
        }
        return isDone;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (options.Value.Enabled)
        {
            var ended = log.Ended.Next;
            try
            {
                if (await ResumeAsync(stoppingToken))
                    await ended.WaitAsync(stoppingToken);
                while (await watch.IsHaltedAsync(rests: true, stoppingToken))
                    await Task.Delay(options.Value.PollInterval, time, stoppingToken);
            }
            catch (Exception fault) when (!stoppingToken.IsCancellationRequested)
            {
                LogFailed(StepServices.Passes(fault) ? LogLevel.Debug : LogLevel.Warning, fault.Message);
            }
            await Task.Delay(options.Value.PollInterval, time, stoppingToken);
        }
    }

    private static string NextOf(LoggedRun run) => ChildLog.IdOf(run.Id, "resumed");

    /// <summary>Null if it was stopped too often, or its records are gone.</summary>
    private async Task<ChildInput?> SuccessorAsync(LoggedRun run, string proposal, CancellationToken cancellationToken)
    {
        if (await children.InputAsync(run, cancellationToken) is not { } input || input.Resumed?.Times >= MaxResumes)
            return null;
        var trial = input.Resumed?.Trial ?? (run.Find(ReplayActivity.Step)?.Artifact is { } artifact
            ? (await log.ResultAsync<Replayed>(artifact, cancellationToken))?.Result.Trial : null);
        return trial is null ? null : input with
        {
            Run = input.Run with { Run = NextOf(run) },
            Resumed = new(trial, proposal, (input.Resumed?.Times ?? 0) + 1),
        };
    }

    [LoggerMessage("Failed to look for stopped trials; retrying: {Fault}")]
    private partial void LogFailed(LogLevel level, string fault);
}
