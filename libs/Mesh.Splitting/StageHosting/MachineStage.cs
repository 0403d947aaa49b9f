using Mesh.Contracts.Experts;
using Mesh.Splitting.Stages;

namespace Mesh.Splitting.StageHosting;

/// <summary>A stage on a machine. It stays loaded for as long as the stream that ordered it is open, so it ends with this worker.</summary>
internal sealed class MachineStage : IStage
{
    private static readonly TimeSpan FreeTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _lost = new();
    private readonly MachineHost _host;
    private readonly LoadAnswer _loaded;
    private readonly Stream _stream;
    private readonly StageCall _call;
    private readonly TimeProvider _time;
    private readonly Task _watching;
    private volatile bool _isDisposed;

    public MachineStage(MachineHost host, LoadAnswer loaded, Stream stream, TimeProvider time)
    {
        (_host, _loaded, _stream, _call, _time) = (host, loaded, stream, new(stream, stream), time);
        _watching = WatchAsync();
    }

    public ModelCard Card => _loaded.Card;

    public CancellationToken Lost => _lost.Token;

    public Task<Stream> ConnectAsync(CancellationToken cancellationToken) => _host.ConnectAsync(_loaded.Id, cancellationToken);

    /// <summary>Waits for the machine's answer, so that its memory is free afterwards.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true) || _lost.IsCancellationRequested)
            return;
        using var deadline = new CancellationTokenSource(FreeTimeout, _time);
        await _call.WriteAsync(StageMessage.Free, deadline.Token).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _watching.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _stream.DisposeAsync();
    }

    private async Task WatchAsync()
    {
        try
        {
            if (await _call.ReadAsync(CancellationToken.None) == StageMessage.Leaving)
                _host.OnLeaving();
        }
        catch (Exception fault) when (fault is IOException or InvalidDataException)
        {
            // Whatever comes, the stage is gone.
        }
        if (!_isDisposed)
            _ = _lost.CancelAsync();
        await _stream.DisposeAsync();
    }
}
