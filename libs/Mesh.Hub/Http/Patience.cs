namespace Mesh.Hub.Http;

/// <summary>Waits for the network as long as something comes, and tells its faults from those of the disk.</summary>
internal sealed class Patience : IDisposable
{
    /// <summary>Without a byte.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly CancellationTokenSource _silence;
    private readonly CancellationTokenSource _either;
    private readonly CancellationToken _caller;

    public Patience(TimeProvider time, CancellationToken caller)
    {
        _silence = new(Limit, time);
        _either = CancellationTokenSource.CreateLinkedTokenSource(_silence.Token, caller);
        _caller = caller;
    }

    /// <exception cref="PassingException">The connection was cut, or nothing came in time.</exception>
    public async Task<T> WaitAsync<T>(Func<CancellationToken, ValueTask<T>> network)
    {
        _silence.CancelAfter(Limit);
        try
        {
            return await network(_either.Token);
        }
        catch (OperationCanceledException fault) when (!_caller.IsCancellationRequested)
        {
            throw CutOff("no data was received in time", fault);
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException)
        {
            throw CutOff(fault.Message, fault);
        }
    }

    public void Dispose()
    {
        _either.Dispose();
        _silence.Dispose();
    }

    private static PassingException CutOff(string why, Exception fault) =>
        new(new(HubFault.CutOff, $"The connection to the hub was cut off repeatedly ({why}). Try again; the download will resume.", fault));
}
