using Mesh.Contracts.Servers;

namespace Mesh.Servers.Wire;

/// <summary>Cancels a call when its caller does or its time is over, and tells the two apart.</summary>
internal sealed class Deadline : IDisposable
{
    private readonly CancellationTokenSource _source;
    private readonly CancellationToken _caller;
    private readonly CancellationTokenRegistration _link;

    public Deadline(TimeSpan timeout, TimeProvider time, CancellationToken caller)
    {
        (_source, _caller) = (new(timeout, time), caller);
        _link = caller.Register(_source.Cancel);
    }

    public CancellationToken Token => _source.Token;

    public bool HasPassed => _source.IsCancellationRequested && !_caller.IsCancellationRequested;

    public static async Task<T> RunAsync<T>(TimeSpan timeout, TimeProvider time, Func<CancellationToken, Task<T>> call, CancellationToken caller)
    {
        using var deadline = new Deadline(timeout, time, caller);
        return await deadline.RunAsync(call);
    }

    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> call)
    {
        try
        {
            return await call(Token);
        }
        catch (Exception fault) when (Faults.IsOfWire(fault))
        {
            throw Explain(fault);
        }
    }

    public void Set(TimeSpan timeout) => _source.CancelAfter(timeout);

    public Exception Explain(Exception fault) =>
        _caller.IsCancellationRequested ? new OperationCanceledException(_caller) : HasPassed ? new ServerException("It took too long to answer.") : Faults.OfWire(fault);

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }
}
