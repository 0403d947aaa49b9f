using System.Net;
using System.Net.Sockets;
using Mesh.Hosting.Stopping;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Hosting.Tests.Stopping;

public sealed class StopPortTests : IDisposable
{
    private readonly TemporaryFolder _data = new();
    private int _stops;

    private string PortFile => Path.Combine(_data.Path, "stop-port");

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Only_the_secret_in_the_owners_file_stops_the_mesh()
    {
        using var port = Open();
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(PortFile));
        using (var other = new TcpClient())
        {
            await other.ConnectAsync(IPAddress.Loopback, int.Parse(File.ReadAllText(PortFile).Split(' ')[0]));
            await other.GetStream().WriteAsync(new byte[32]);
            Assert.Equal(0, await other.GetStream().ReadAsync(new byte[1]));
        }
        Assert.Equal(0, _stops);
        Assert.True(await AskAsync());
        await Signals.UntilAsync(() => Volatile.Read(ref _stops) == 1);
    }

    [Fact]
    public async Task Nobody_takes_the_request_without_a_file_with_a_damaged_one_or_after_the_end()
    {
        Assert.False(await AskAsync());
        await File.WriteAllTextAsync(PortFile, "\0\0");
        Assert.False(await AskAsync());
        Open().Dispose();
        Assert.False(await AskAsync());
    }

    // A clock that stands still, so that a busy machine misses no deadline.
    private StopPort Open() => new(_data.Path, () =>
    {
        Interlocked.Increment(ref _stops);
        Signals.Raise();
    }, new FakeTimeProvider());

    private Task<bool> AskAsync() => StopPort.AskAsync(_data.Path, new FakeTimeProvider(), default);
}
