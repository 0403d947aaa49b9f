using Dapr.Workflow;
using Dapr.Workflow.Client;
using Microsoft.Extensions.Logging;

namespace Mesh.Workflows.Watching;

/// <summary>
/// The watchdog's care for <see cref="IRequiredWorkflows"/>. They come from a service's own records, so it also finds what another process began, or what the engine lost.
/// </summary>
internal sealed partial class WorkflowRestarts(
    DaprWorkflowClient workflows, MeshWorkflowOptions options, TimeProvider time, ILogger<WorkflowRestarts> logger, IRequiredWorkflows? required = null)
{
    /// <summary>While nothing must run it asks this many times more rarely. Whoever needs a workflow starts it; this only finds those that were lost.</summary>
    private const int IdlePeriods = 5;

    /// <summary>For one workflow: daprd 1.16 has calls that never return, and there are others to look after.</summary>
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(40);

    /// <summary>A mesh that starts or stops is away for a moment: only a fault that lasts is logged, once.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(45);
    private readonly Dictionary<string, Standing> _standings = [];
    private readonly Dictionary<string, (long Since, bool IsLogged)> _failing = [];
    private volatile bool _isIdle;

    /// <summary>Looks until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (required is null)
            return;
        while (true)
        {
            await LookAsync(required, cancellationToken);
            _isIdle = _standings.Count + _failing.Count == 0;
            await RestAsync(cancellationToken);
            await Task.Delay(options.RestartPeriod * (_isIdle ? IdlePeriods : 1), time, cancellationToken);
        }
    }

    /// <summary>Waits while the service requires nothing.</summary>
    public Task RestAsync(CancellationToken cancellationToken) => _isIdle ? required!.WaitForWorkAsync(cancellationToken) : Task.CompletedTask;

    internal async Task LookAsync(IRequiredWorkflows service, CancellationToken cancellationToken)
    {
        IReadOnlyList<RequiredWorkflow>? all = null;
        await TryAsync("The list of required workflows", async () => all = await service.ListAsync(cancellationToken), cancellationToken);
        if (all is null)
            return;
        foreach (var workflow in all)
        {
            if (!_standings.TryGetValue(workflow.Id, out var standing))
                _standings[workflow.Id] = standing = new();
            await TryCallAsync(workflow.Id, stop => LookAtAsync(service, workflow, standing, stop), cancellationToken);
        }
        foreach (var id in _standings.Keys.Except(all.Select(w => w.Id)).ToArray())
        {
            await TryCallAsync(id, stop => service.OnDoneAsync(id, stop), cancellationToken);
            _standings.Remove(id);
            _failing.Remove(id);
        }
    }

    private async Task LookAtAsync(IRequiredWorkflows service, RequiredWorkflow workflow, Standing standing, CancellationToken cancellationToken)
    {
        var stoodFor = standing.For(workflow, time);
        var state = await workflows.GetWorkflowStateAsync(workflow.Id, false, cancellationToken);
        if (state is null || !state.Exists)
        {
            await StartAsync(workflow, cancellationToken);
            return;
        }
        var hasFailed = state.RuntimeStatus is WorkflowRuntimeStatus.Failed or WorkflowRuntimeStatus.Terminated or WorkflowRuntimeStatus.Canceled;
        var hasEnded = hasFailed || state.IsWorkflowCompleted;
        if (!hasFailed && (!workflow.IsReady || stoodFor <= (hasEnded ? workflow.EndPatience : workflow.Patience)))
            return;
        if (!hasEnded)
        {
            service.OnStuck(workflow);
            standing.Since = time.GetTimestamp();
            if (workflow.WakeEvent is { } wake && !standing.IsWoken)
            {
                standing.IsWoken = true;
                LogWoken(workflow.Id);
                await workflows.RaiseEventAsync(workflow.Id, wake, "wake", cancellationToken);
                return;
            }
            await workflows.TerminateWorkflowAsync(workflow.Id, null, cancellationToken);
        }
        if (standing.Restarts == workflow.MostRestarts)
        {
            LogGivenUp(workflow.Id, standing.Restarts);
            await service.GiveUpAsync(workflow, cancellationToken);
            return;
        }
        standing.Restarts++;
        standing.Since = time.GetTimestamp();
        LogBegunAgain(workflow.Id, hasEnded ? state.RuntimeStatus.ToString() : "standing still");
        await workflows.PurgeInstanceAsync(workflow.Id, cancellationToken);
        await StartAsync(workflow, cancellationToken);
    }

    private async Task StartAsync(RequiredWorkflow workflow, CancellationToken cancellationToken) =>
        await workflows.StartOnceAsync(workflow.Name, workflow.Id, await workflow.Input(cancellationToken), cancellationToken);

    private Task TryCallAsync(string what, Func<CancellationToken, Task> call, CancellationToken cancellationToken) => TryAsync(what, async () =>
    {
        using var late = new CancellationTokenSource(CallLimit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellationToken);
        await call(either.Token).WaitAsync(either.Token);
    }, cancellationToken);

    /// <summary>One that cannot be looked at is in no other's way.</summary>
    private async Task TryAsync(string what, Func<Task> look, CancellationToken cancellationToken)
    {
        try
        {
            await look();
            _failing.Remove(what);
        }
        catch (Exception fault) when (!cancellationToken.IsCancellationRequested)
        {
            var (since, isLogged) = _failing.GetValueOrDefault(what, (time.GetTimestamp(), false));
            var isLasting = time.GetElapsedTime(since) > Moment;
            if (isLasting && !isLogged)
                LogNotSeen(what, fault.Message);
            _failing[what] = (since, isLasting);
        }
    }

    /// <summary>How a workflow has stood since it last got on.</summary>
    private sealed class Standing
    {
        private string? _progress;

        public long Since { get; set; }
        public bool IsWoken { get; set; }
        public int Restarts { get; set; }

        public TimeSpan For(RequiredWorkflow workflow, TimeProvider time)
        {
            if (_progress != workflow.Progress)
                (_progress, IsWoken, Since) = (workflow.Progress, false, time.GetTimestamp());
            else if (!workflow.IsReady)
                Since = time.GetTimestamp();
            return time.GetElapsedTime(Since);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Workflow {Id} stalled; waking it.")]
    private partial void LogWoken(string id);

    [LoggerMessage(LogLevel.Warning, "Workflow {Id} is being restarted ({Why}); no step is repeated.")]
    private partial void LogBegunAgain(string id, string why);

    [LoggerMessage(LogLevel.Warning, "Workflow {Id} was restarted {Times} times without finishing; giving up.")]
    private partial void LogGivenUp(string id, int times);

    [LoggerMessage(LogLevel.Warning, "{What} could not be checked; retrying: {Fault}")]
    private partial void LogNotSeen(string what, string fault);
}
