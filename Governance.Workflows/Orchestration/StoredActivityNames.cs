using Dapr.Workflow;
using Governance.Workflows.Deployment;
using Governance.Workflows.Halting;

namespace Governance.Workflows.Orchestration;

/// <summary>
/// Names of activities in the histories that users have stored, where the class has another one. A workflow that is under way replays its history, so it goes on asking for these.
/// </summary>
internal static class StoredActivityNames
{
    public const string EndDeployment = "EndActivity", UndoChanges = "UndoActivity";

    public static void Register(WorkflowRuntimeOptions options)
    {
        options.RegisterActivity<EndDeploymentActivity>(EndDeployment);
        options.RegisterActivity<UndoChangesActivity>(UndoChanges);
    }
}
