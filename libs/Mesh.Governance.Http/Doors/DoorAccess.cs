using Microsoft.AspNetCore.Http;

namespace Mesh.Governance.Http.Doors;

/// <summary>Whether a machine may ask the mesh. The gateway and the router both check it, so whichever hears of a revocation first ends the request.</summary>
/// <param name="key">The machine's. Another machine may get its name later.</param>
public sealed class DoorAccess(IMeshNode node, string name, string key)
{
    /// <summary>Why the machine gets status 403; null if it may ask.</summary>
    public (string Code, string Message)? Refusal => node.Configuration?.FindMachine(name) is not { } machine || machine.Key != key ? Revoked(name)
        : machine.HasDoor ? null : ("machine_may_not_ask", $"The machine '{name}' may not ask this mesh. That needs an invitation with --may-ask or --own.");

    public static (string Code, string Message) Revoked(string name) => ("machine_revoked", $"There is no machine '{name}' in this mesh, or it was revoked.");

    /// <summary>Serves the request for as long as the machine may ask. A response that has begun is then cut off, so that nobody takes it for complete.</summary>
    /// <returns>The refusal that the caller has to send, if any.</returns>
    public async Task<(string Code, string Message)?> ServeAsync(HttpContext context, RequestDelegate serve)
    {
        var aborted = context.RequestAborted;
        if (Refusal is { } refusal)
            return refusal;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        using var served = new CancellationTokenSource();
        var watching = WatchAsync(end, served.Token);
        context.RequestAborted = end.Token;
        try
        {
            await serve(context);
        }
        catch (Exception) when (end.IsCancellationRequested && !aborted.IsCancellationRequested)
        {
            // The revocation is the cause, whatever was thrown.
        }
        finally
        {
            await served.CancelAsync();
            await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            context.RequestAborted = aborted;
        }
        if (!watching.IsCompletedSuccessfully)
            return null;
        if (!context.Response.HasStarted)
            return Revoked(name);
        context.Abort();
        return null;
    }

    /// <summary>Completes once the machine may no longer ask.</summary>
    public async Task<(string Code, string Message)> WaitForRefusalAsync(CancellationToken cancellationToken)
    {
        for (var revision = node.Revision; ; revision = await node.WaitForChangeAsync(revision, cancellationToken))
            if (Refusal is { } refusal)
                return refusal;
    }

    private async Task WatchAsync(CancellationTokenSource end, CancellationToken cancellationToken)
    {
        await WaitForRefusalAsync(cancellationToken);
        await end.CancelAsync();
    }
}
