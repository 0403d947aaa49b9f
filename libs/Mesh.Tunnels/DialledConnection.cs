using System.Collections.Concurrent;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace Mesh.Tunnels;

/// <summary>A connection to a gateway, and a feature of its requests. It ends when the gateway's next question is overdue: TCP would take minutes to find a dead line.</summary>
public sealed class DialledConnection : ConnectionContext, IDuplexPipe
{
    /// <summary>Unless the gateway says when it will ask again.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private const int BufferBytes = 16 << 10;
    private readonly Lock _gate = new();
    private readonly Stream _stream;
    private readonly TimeProvider _time;
    private readonly ITimer _overdue;
    private readonly long _started;
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimeSpan _due;

    public DialledConnection(Stream stream, TimeProvider time)
    {
        (_stream, _time, _started) = (stream, time, time.GetTimestamp());
        Transport = this;
        Input = PipeReader.Create(stream, new(bufferSize: BufferBytes, leaveOpen: true));
        Output = PipeWriter.Create(stream, new(leaveOpen: true));
        ConnectionClosed = _closed.Token;
        Features.Set(this);
        _overdue = time.CreateTimer(static connection => ((DialledConnection)connection!).End(), this, _due = Timeout, System.Threading.Timeout.InfiniteTimeSpan);
    }

    public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

    public override IFeatureCollection Features { get; } = new FeatureCollection();

    public override IDictionary<object, object?> Items { get; set; } = new ConcurrentDictionary<object, object?>();

    public override IDuplexPipe Transport { get; set; }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    public Task Ended => _ended.Task;

    /// <summary>Keeps it open for at least so long.</summary>
    public void Expect(TimeSpan within)
    {
        lock (_gate)
            if (_time.GetElapsedTime(_started) + within is var due && due > _due && !Ended.IsCompleted)
            {
                _due = due;
                _overdue.Change(within, System.Threading.Timeout.InfiniteTimeSpan);
            }
    }

    public override void Abort(ConnectionAbortedException abortReason) => End();

    public override ValueTask DisposeAsync()
    {
        End();
        return base.DisposeAsync();
    }

    private void End()
    {
        lock (_gate)
            if (!_ended.TrySetResult())
                return;
        _overdue.Dispose();
        _stream.Dispose();
        _closed.Cancel();
    }
}
