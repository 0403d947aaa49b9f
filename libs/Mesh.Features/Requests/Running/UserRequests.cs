namespace Mesh.Features.Requests.Running;

/// <inheritdoc/>
/// <param name="shared">Null for a lone router.</param>
public sealed class UserRequests(RunningRequests running, SharedRunning? shared = null) : IUserRequests
{
    public async Task EndAsync(IReadOnlyList<string> ids, CancellationToken cancellationToken)
    {
        await (shared?.CancelAllAsync(ids, cancellationToken) ?? Task.CompletedTask);
        await running.DiscardAsync(ids, cancellationToken);
    }
}
