namespace Mesh.Features.Requests.Running;

/// <summary>Ends a user's running requests at every router.</summary>
/// <param name="shared">Null for a lone router.</param>
public sealed class UserRequests(RunningRequests running, SharedRunning? shared = null)
{
    public async Task EndAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        await (shared?.CancelAllAsync(ids, cancellationToken) ?? Task.CompletedTask);
        await running.DiscardAsync(ids, cancellationToken);
    }
}
