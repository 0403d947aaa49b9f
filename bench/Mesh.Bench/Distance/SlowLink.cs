using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Mesh.Bench.Distance;

/// <summary>A TCP proxy on loopback that delays each piece without holding up the next. It needs no root, and does not delay a handshake.</summary>
internal sealed class SlowLink : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly int _target;

    /// <param name="target">The port that it leads to.</param>
    public SlowLink(int target)
    {
        _target = target;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public TimeSpan RoundTrip { get; set; }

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
        var pieces = Channel.CreateUnbounded<(long CameAt, byte[] Bytes)>();
        _ = ReadAsync();
        await foreach (var (cameAt, bytes) in pieces.Reader.ReadAllAsync())
        {
            if (RoundTrip / 2 - Stopwatch.GetElapsedTime(cameAt) is { Ticks: > 0 } left)
                await Task.Delay(left);
            await to.WriteAsync(bytes);
        }

        async Task ReadAsync()
        {
            try
            {
                var buffer = new byte[1 << 16];
                while (await from.ReadAsync(buffer) is > 0 and var count)
                    pieces.Writer.TryWrite((Stopwatch.GetTimestamp(), buffer[..count]));
            }
            finally
            {
                pieces.Writer.Complete();
            }
        }
    }
}
