using System.Net;
using System.Net.Sockets;

namespace Router.Api.Tests.Console;

/// <summary>All connections between a browser and a test's router. Chromium's offline mode would leave a running stream alone.</summary>
internal sealed class Network : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _accepting;
    private volatile Line _line;

    public Network(Uri router)
    {
        _line = new(router);
        _listener.Start();
        Address = new($"http://{_listener.LocalEndpoint}");
        _accepting = AcceptAsync();
    }

    public Uri Address { get; }

    /// <param name="isSilent">Connections stay open and carry nothing, as after a loss of power. Else they are closed.</param>
    public void Cut(bool isSilent)
    {
        _line.IsSilent = true;
        if (!isSilent)
            _line.Closed.TrySetResult();
    }

    public void Mend(Uri router)
    {
        (var old, _line) = (_line, new(router));
        old.Closed.TrySetResult();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _line.Closed.TrySetResult();
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = CarryAsync(await _listener.AcceptTcpClientAsync(_stop.Token), _line);
    }

    private static async Task CarryAsync(TcpClient browser, Line line)
    {
        using TcpClient near = browser, far = new();
        if (!line.IsSilent)
        {
            await far.ConnectAsync(line.Router.Host, line.Router.Port);
            await Task.WhenAny(CopyAsync(near, far, line), CopyAsync(far, near, line), line.Closed.Task);
        }
        if (line.IsSilent)
            await line.Closed.Task;
    }

    private static async Task CopyAsync(TcpClient from, TcpClient to, Line line)
    {
        var buffer = new byte[16 << 10];
        while (await from.GetStream().ReadAsync(buffer) is > 0 and var read && !line.IsSilent)
            await to.GetStream().WriteAsync(buffer.AsMemory(0, read));
    }

    private sealed class Line(Uri router)
    {
        public Uri Router => router;
        public bool IsSilent { get; set; }
        public TaskCompletionSource Closed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
