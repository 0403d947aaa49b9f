using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Mesh.EndToEnd.Tests;

/// <summary>A proxy on loopback that notes what it is asked for. It leads to one hub, whose name nobody else knows, and hangs up on everything else.</summary>
internal sealed class HubProxy : IDisposable
{
    public const string Hub = "http://hub.invalid";
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();

    /// <param name="hub">Where it really listens.</param>
    public HubProxy(Uri hub)
    {
        _listener.Start();
        _ = AcceptAsync(hub.Port, _stop.Token);
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    /// <summary>The first line of each connection.</summary>
    public ConcurrentQueue<string> Requests { get; } = new();

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(int port, CancellationToken stop)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptTcpClientAsync(stop), port, stop);
    }

    private async Task ServeAsync(TcpClient caller, int port, CancellationToken stop)
    {
        using var from = caller;
        var head = new byte[4096];
        var count = await from.GetStream().ReadAsync(head, stop);
        var line = Encoding.ASCII.GetString(head, 0, count).Split('\r')[0];
        Requests.Enqueue(line);
        if (!line.Contains($" {Hub}/", StringComparison.Ordinal))
            return;
        using var to = new TcpClient();
        await to.ConnectAsync(IPAddress.Loopback, port, stop);
        await to.GetStream().WriteAsync(head.AsMemory(0, count), stop);
        await Task.WhenAny(from.GetStream().CopyToAsync(to.GetStream(), stop), to.GetStream().CopyToAsync(from.GetStream(), stop));
    }
}
