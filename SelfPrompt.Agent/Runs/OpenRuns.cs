using Dapr.Workflow;
using Mesh.Governance.Acts;
using Mesh.Workflows;
using Microsoft.Extensions.Options;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Settings;

namespace SelfPrompt.Agent.Runs;

/// <summary>Tells the watchdog which runs began and have not ended. One can be begun again by its id: its steps are entries of the ledger, and are not done twice.</summary>
internal sealed class OpenRuns(Runs runs, RunLog log, RunProgress progress, DaprWorkflowClient workflows, IOptions<SelfPromptOptions> options, TimeProvider time)
    : IRequiredWorkflows
{
    private const int MostRestarts = 5;

    /// <summary>From the end of a run to its last entry in what the ledger tells.</summary>
    private static readonly TimeSpan EndPatience = TimeSpan.FromSeconds(15);

    /// <summary>Each look wakes the mesh. Without a run of its own, it can only find one that another process has lost.</summary>
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(10);

    /// <summary>A call of the mesh may wait three minutes for users, and a run that waits for people looks now and then.</summary>
    private readonly TimeSpan _patience = TimeSpan.FromMinutes(Math.Max(4, options.Value.PollInterval.TotalMinutes + 2));
    private volatile Task _begun = Task.CompletedTask;

    public async Task<IReadOnlyList<RequiredWorkflow>> ListAsync(CancellationToken cancellationToken)
    {
        _begun = runs.NextBegin;
        return !options.Value.Enabled ? [] :
        [
            .. (await runs.OpenAsync(cancellationToken)).Select(run => new RequiredWorkflow(
                nameof(SelfPromptWorkflow), SelfPromptWorkflow.IdOf(run.Run), async stop => await runs.InputAsync(run, stop))
            {
                Progress = $"{run.Steps} {progress.Of(run.Run)}",
                Patience = _patience,
                EndPatience = EndPatience,
                MostRestarts = MostRestarts,
            }),
        ];
    }

    public async Task WaitForWorkAsync(CancellationToken cancellationToken) =>
        await _begun.WaitAsync(IdleInterval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    public Task GiveUpAsync(RequiredWorkflow workflow, CancellationToken cancellationToken) => log.WriteAsync(
        SelfPromptWorkflow.RunOf(workflow.Id), SelfStep.Last, $"{RunOutcome.Failed}: restarted {MostRestarts} times without finishing.", null, null, cancellationToken);

    /// <summary>What ended needs no history any more: all of it is in the ledger.</summary>
    public Task OnDoneAsync(string id, CancellationToken cancellationToken) => workflows.PurgeInstanceAsync(id, cancellationToken);
}
