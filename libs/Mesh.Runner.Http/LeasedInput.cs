using System.Runtime.CompilerServices;

namespace Mesh.Runner.Http;

/// <summary>What a router sends to a joined machine, passed on only under a lease. The stream outlasts a lease that lapses while it is idle.</summary>
/// <param name="isBusy">Whether a step is under way.</param>
/// <param name="cut">Ends the stream and its steps at once.</param>
public sealed class LeasedInput(Stream input, OnDemandLease lease, Func<bool> isBusy, Action cut) : Stream
{
    private CancellationTokenRegistration _watch;

    /// <summary>The reader may be starting the steps that it was given last.</summary>
    private volatile bool _isTaking;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <exception cref="IOException">The mesh is halted, or no lease came.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _isTaking = false;
        var read = await input.ReadAsync(buffer, cancellationToken);
        while (read > 0)
        {
            if (await lease.WaitAsync(cancellationToken) is not { } held)
            {
                cut();
                throw new IOException(HaltRule.Reason);
            }
            if (held != _watch.Token)
            {
                await _watch.DisposeAsync();
                _watch = held.UnsafeRegister(static input => ((LeasedInput)input!).OnEnded(), this);
            }
            Interlocked.Exchange(ref _isTaking, true);
            if (!held.IsCancellationRequested)
                break;
            _isTaking = false;
        }
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }

    protected override void Dispose(bool disposing)
    {
        _watch.Dispose();
        base.Dispose(disposing);
    }

    private void OnEnded()
    {
        if (lease.IsHalted)
            cut();
        else if (_isTaking || isBusy())
        {
            lease.OnMissed();
            cut();
        }
    }
}
