using System.Collections.Concurrent;
using Mesh.Contracts.Timing;

namespace Mesh.Accounts.Users;

/// <summary>Moves data to a user's present id after a join. Safe for concurrent use.</summary>
/// <param name="provider">Gives the stores late, since most routers never move anything.</param>
public sealed partial class UserMoves(IServiceProvider provider, IHostApplicationLifetime lifetime, TimeProvider time, ILogger<UserMoves> log)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5), RetryInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<(string, string), bool> _begun = [];

    /// <summary>
    /// Moves once more in the background, when this router first sees a joined credential.
    /// The router that made the join may have died, and this one may have written under the old id before it heard of it.
    /// </summary>
    public void Finish(string from, string to)
    {
        if (_begun.TryAdd((from, to), true))
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(() => FinishAsync(from, to));
    }

    private async Task FinishAsync(string from, string to)
    {
        try
        {
            using var deadline = new Deadline(Timeout, time, lifetime.ApplicationStopping);
            await provider.GetRequiredService<UserData>().MoveAsync(from, to, deadline.Token);
        }
        catch (Exception fault) when (!lifetime.ApplicationStopping.IsCancellationRequested)
        {
            LogNotMoved(from, to, fault.Message);
            await Task.Delay(RetryInterval, time, lifetime.ApplicationStopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _begun.TryRemove((from, to), out _);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Some data of the user {From} may not have moved to {To}. A later request of theirs tries again. {Reason}")]
    private partial void LogNotMoved(string from, string to, string reason);
}
