using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Mesh.Bench.Distance;

/// <summary>A TCP proxy on loopback that delays each piece without holding up the next. It needs no root, and does not delay a handshake.</summary>
internal sealed class SlowLink : IDisposable
{
    private readonly TcpListener _listener;
    private readonly int _target;
    private long _bytes;

    /// <param name="target">The port that it leads to.</param>
    /// <param name="port">Its own; 0 takes a free one.</param>
    public SlowLink(int target, int port = 0)
    {
        (_listener, _target) = (new(IPAddress.Loopback, port), target);
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public TimeSpan RoundTrip { get; set; }

    /// <summary>Those that have entered it, at both ends.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
            _ = ConnectAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task ConnectAsync(TcpClient accepted)
    {
        using TcpClient near = accepted, far = new() { NoDelay = true };
        near.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, _target);
        await Task.WhenAny(CarryAsync(near.GetStream(), far.GetStream()), CarryAsync(far.GetStream(), near.GetStream()));
    }

    private async Task CarryAsync(Stream from, Stream to)
    {
        var (pieces, pacer) = (Channel.CreateUnbounded<(TimeSpan CameAt, byte[] Bytes)>(), new Pacer());
        _ = ReadAsync();
        await foreach (var (cameAt, bytes) in pieces.Reader.ReadAllAsync())
        {
            await pacer.WaitAsync(cameAt, RoundTrip / 2);
            await to.WriteAsync(bytes);
        }

        async Task ReadAsync()
        {
            try
            {
                var buffer = new byte[1 << 16];
                while (await from.ReadAsync(buffer) is > 0 and var count)
                {
                    Interlocked.Add(ref _bytes, count);
                    pieces.Writer.TryWrite((Pacer.Now, buffer[..count]));
                }
            }
            finally
            {
                pieces.Writer.Complete();
            }
        }
    }
}
