using Mesh.Platform.Power;
using Mesh.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Platform.Tests.Power;

public sealed class KeepAwakeTests
{
    [Fact]
    public void One_request_lasts_from_the_first_work_until_after_the_last()
    {
        var (time, requests) = (new FakeTimeProvider(), new List<MemoryStream>());
        var awake = new KeepAwake(Ask, time);
        var (first, second) = (awake.Hold(), awake.Hold());
        Assert.Empty(requests);
        first.Dispose();
        first.Dispose();
        time.Advance(KeepAwake.PollInterval * 10);
        Assert.True(Assert.Single(requests).CanRead);
        second.Dispose();
        time.Advance(KeepAwake.PollInterval * 2);
        Assert.False(Assert.Single(requests).CanRead);
        awake.Hold().Dispose();
        time.Advance(KeepAwake.Delay);
        Assert.True(requests[1].CanRead);

        IDisposable Ask()
        {
            requests.Add(new());
            return requests[^1];
        }
    }

    [Theory]
    [InlineData(true, "systemd-inhibit gnome-session-inhibit")]
    [InlineData(true, "systemd-inhibit")]
    [InlineData(false, "gnome-session-inhibit")]
    public void Linux_holds_a_request_with_each_program_that_is_installed(bool hasLogind, string installed)
    {
        var (lines, requests) = (new List<string>(), new Dictionary<string, MemoryStream>());
        var request = PowerRequest.OfLinux(hasLogind, (program, arguments) =>
        {
            lines.Add(string.Join(' ', [program, .. arguments]));
            return installed.Contains(program) ? requests[program] = new() : null;
        });
        Assert.Equal(installed.Split(' '), requests.Keys);
        // With --inhibit-only, it would run no command and outlive this process.
        Assert.Contains("gnome-session-inhibit --inhibit suspend --app-id mesh --reason The mesh is working", lines);
        request!.Dispose();
        Assert.All(requests.Values, held => Assert.False(held.CanRead));
    }

    [Fact]
    public async Task A_program_holds_the_request_until_it_is_disposed()
    {
        Assert.Null(PowerRequest.OfProgram("no-such-program"));
        if (OperatingSystem.IsWindows())
            return;
        using var folder = new TemporaryFolder();
        var (file, limit) = (Path.Combine(folder.Path, "held"), TimeSpan.FromMinutes(1));
        using (PowerRequest.OfProgram("sh", "-c", """touch "$0"; $1; rm "$0";""", file))
            await Eventually.HoldsAsync(() => File.Exists(file), "it holds", limit);
        await Eventually.HoldsAsync(() => !File.Exists(file), "it ends", limit);
    }
}
