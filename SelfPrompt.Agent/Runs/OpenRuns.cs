using Dapr.Workflow;
using Mesh.Governance.Acts;
using Mesh.Workflows;
using Microsoft.Extensions.Options;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Runs.Children;
using SelfPrompt.Agent.Runs.Steps;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Runs;

/// <summary>Tells the watchdog which runs began and have not ended. One can be begun again by its id: its steps are entries of the ledger, and are not done twice.</summary>
internal sealed class OpenRuns(
    Runs runs, RunLog log, ChildLog children, MeshWatch watch, RunProgress progress, DaprWorkflowClient workflows,
    IOptions<SelfPromptOptions> options, TimeProvider time) : IRequiredWorkflows
{
    private const int MostRestarts = 5;

    /// <summary>From the end of a run to its last entry in what the ledger tells.</summary>
    private static readonly TimeSpan EndPatience = TimeSpan.FromSeconds(15);

    /// <summary>Without a run of its own, a look can only find one that another process has lost. It does not wake the mesh.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(10);

    /// <summary>A call of the mesh may wait three minutes for users, and a run that waits for people looks now and then.</summary>
    private readonly TimeSpan _patience = TimeSpan.FromMinutes(Math.Max(4, options.Value.PollInterval.TotalMinutes + 2));
    private volatile Task _begun = Task.CompletedTask;
    private LoggedRun[] _open = [];

    public async Task<IReadOnlyList<RequiredWorkflow>> ListAsync(CancellationToken cancellationToken)
    {
        _begun = log.Begun.Next;
        if (!options.Value.Enabled)
            return [];
        // Runs may wait for days, and the watchdog rests with the mesh meanwhile.
        if (_open.Length > 0)
            _ = await watch.IsHaltedAsync(rests: true, cancellationToken);
        _open = LoggedRun.AllOf(await log.OpenAsync(cancellationToken));
        // A parent starts its children itself.
        return [.. _open.Where(run => !_open.Any(parent => parent.Id == run.Parent && !parent.HasStartedChildren)).Select(Require)];
    }

    public async Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        await _begun.WaitAsync(IdleInterval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task GiveUpAsync(RequiredWorkflow workflow, CancellationToken cancellationToken) => log.WriteAsync(
        StepCalls.RunOf(workflow.Id), SelfStep.Last, $"{RunOutcome.Failed}: restarted {MostRestarts} times without finishing.", null,
        null, cancellationToken);

    /// <summary>What ended needs no history any more: all of it is in the ledger.</summary>
    public async Task OnDoneAsync(string id, CancellationToken cancellationToken)
    {
        // A purge takes the children along, so a family goes when its last run has ended.
        var run = StepCalls.RunOf(id);
        var root = (await log.FindAsync(run, cancellationToken))?.Parent ?? run;
        if (_open.Any(open => open.Id == root || open.Parent == root))
            return;
        var family = (await children.ListAsync(cancellationToken)).Where(child => child.Parent == root).Select(child => child.Id).Prepend(root);
        foreach (var instance in family.Select(StepCalls.InstanceOf))
            if (await workflows.GetWorkflowStateAsync(instance, false, cancellationToken) is { Exists: true })
                await workflows.PurgeInstanceAsync(instance, cancellationToken);
    }

    private RequiredWorkflow Require(LoggedRun run) =>
        new(run.Parent is null ? nameof(SelfPromptWorkflow) : nameof(TrialWorkflow), StepCalls.InstanceOf(run.Id), stop => InputAsync(run, stop))
        {
            Progress = $"{run.Steps.Count} {progress.Of(run.Id)}",
            Patience = _patience,
            EndPatience = EndPatience,
            MostRestarts = MostRestarts,
        };

    private async Task<object> InputAsync(LoggedRun run, CancellationToken cancellationToken) =>
        (object?)await children.InputAsync(run, cancellationToken)
            ?? await runs.InputAsync(new(run.Id, run.Find(LoggedRun.First)?.Artifact), cancellationToken);
}
