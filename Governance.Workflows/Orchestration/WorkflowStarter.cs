using Dapr.Workflow;
using Governance.Workflows.Settings;
using Mesh.Workflows;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Orchestration;

/// <summary>A workflow that the ledger's state calls for.</summary>
/// <param name="Id">Of its instance: it follows from what it is about, so that a second start is none.</param>
internal sealed record DueWorkflow(string Name, string Id, object Input);

/// <summary>Starts workflows by their ids.</summary>
internal sealed partial class WorkflowStarter(DaprWorkflowClient workflows, IOptions<ServiceOptions> options, TimeProvider time, ILogger<WorkflowStarter> log)
{
    public Task StartAsync(DueWorkflow due, CancellationToken cancellationToken) => workflows.StartOnceAsync(due.Name, due.Id, due.Input, cancellationToken);

    /// <summary>What is in the ledger is carried on by the watchdog, should this not do it.</summary>
    public async Task WithoutFailingAsync(Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (Exception fault) when (fault is not OperationCanceledException)
        {
            LogNotTold(fault.Message);
        }
    }

    /// <summary>Starts what follows a halt or a resume; whoever asked waits a moment only, for an engine that is away is in nobody's way.</summary>
    public Task StartSoonAsync(DueWorkflow due, CancellationToken cancellationToken) =>
        Task.WhenAny(WithoutFailingAsync(() => StartAsync(due, CancellationToken.None)), Task.Delay(options.Value.NodeTimeout, time, cancellationToken));

    [LoggerMessage(LogLevel.Warning, "Failed to notify the workflow engine; retrying later: {Fault}")]
    private partial void LogNotTold(string fault);
}
