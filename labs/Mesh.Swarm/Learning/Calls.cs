namespace Mesh.Swarm.Learning;

/// <summary>Calls of units, each with a deadline.</summary>
internal sealed class Calls(SwarmOptions options, TimeProvider time)
{
    private const int MostAtOnce = 32;

    /// <exception cref="TimeoutException">The unit did not answer in time.</exception>
    public async Task<T> OneAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var deadline = new CancellationTokenSource(options.CallDeadline, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await call(either.Token).WaitAsync(either.Token);
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new TimeoutException("A unit of the swarm did not answer in time.", e);
        }
    }

    /// <summary>Calls all, also when some fail, and then throws the first failure.</summary>
    public async Task AllAsync<T>(IEnumerable<T> targets, Func<T, CancellationToken, Task> call, CancellationToken cancellationToken)
    {
        Task? failed = null;
        foreach (var part in targets.Chunk(MostAtOnce))
        {
            Task all = Task.WhenAll(part.Select(target => OneAsync(token => Done(call(target, token)), cancellationToken)));
            await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            failed ??= all.IsCompletedSuccessfully ? null : all;
        }
        await (failed ?? Task.CompletedTask);

        static async Task<bool> Done(Task task)
        {
            await task;
            return true;
        }
    }

    /// <summary>Null if the unit fails or is late. A late call goes on, because a unit that needs longer to load its state would else never answer.</summary>
    public async Task<T?> OrNullAsync<T>(Func<CancellationToken, Task<T?>> call, CancellationToken patience) where T : class
    {
        var reply = OneAsync(call, CancellationToken.None);
        await ((Task)reply.WaitAsync(patience)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return reply.IsCompletedSuccessfully ? await reply : null;
    }
}
