namespace Governance.Workflows.Orchestration;

/// <summary>
/// Names of activities in the histories that users have stored, where the class has another one. A workflow that is under way replays its history, so it goes on asking for these.
/// </summary>
internal static class StoredActivityNames
{
    public const string EndDeployment = "EndActivity", UndoChanges = "UndoActivity";
}
