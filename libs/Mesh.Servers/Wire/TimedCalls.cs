using Mesh.Contracts.Servers;
using Mesh.Contracts.Timing;

namespace Mesh.Servers.Wire;

/// <summary>Turns the faults of a call under a <see cref="Deadline"/> into those of a server.</summary>
internal static class TimedCalls
{
    public static async Task<T> RunAsync<T>(TimeSpan timeout, TimeProvider time, Func<CancellationToken, Task<T>> call, CancellationToken caller)
    {
        using var deadline = new Deadline(timeout, time, caller);
        return await deadline.RunAsync(call);
    }

    public static async Task<T> RunAsync<T>(this Deadline deadline, Func<CancellationToken, Task<T>> call)
    {
        try
        {
            return await call(deadline.Token);
        }
        catch (Exception fault) when (Faults.IsOfWire(fault))
        {
            throw deadline.Explain(fault);
        }
    }

    public static Exception Explain(this Deadline deadline, Exception fault) =>
        deadline.Caller.IsCancellationRequested ? new OperationCanceledException(deadline.Caller)
        : deadline.HasPassed ? new ServerException("It took too long to answer.") : Faults.OfWire(fault);
}
