using Mesh.Contracts.Timing;

namespace ServiceDefaults;

/// <summary>Gives each call to the Dapr sidecar a deadline, and turns its failures into the exception of the store that calls.</summary>
/// <param name="failure">Wraps a fault, a missed deadline included. Null lets faults through as they are.</param>
public sealed class SidecarDeadline(TimeSpan limit, TimeProvider time, Func<Exception, Exception>? failure = null)
{
    /// <exception cref="OperationCanceledException">The caller gave up. Dapr's client would report that as a fault of its own.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(limit, time, cancellationToken);
        try
        {
            return await call(deadline.Token);
        }
        catch (Exception fault) when (failure is not null)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw failure(fault);
        }
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Func<CancellationToken, Task> call, CancellationToken cancellationToken) => RunAsync(async token =>
    {
        await call(token);
        return true;
    }, cancellationToken);
}
