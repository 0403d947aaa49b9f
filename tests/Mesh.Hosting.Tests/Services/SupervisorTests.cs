using Mesh.Hosting.Services;
using Mesh.Testing;

namespace Mesh.Hosting.Tests.Services;

public sealed class SupervisorTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private IEnumerable<string> Lines => ServiceLog.LastLines(_folder.Path, 100).Select(line => line.Split(' ', 3)[2]);

    public void Dispose() => _folder.Dispose();

    [SkippableTheory]
    [InlineData(1), InlineData(2), InlineData(134)]
    public async Task It_is_restarted_until_the_fault_has_passed(int code)
    {
        using var stop = new CancellationTokenSource();
        var running = RunAsync($"echo >> starts; [ $(wc -l < starts) -gt 7 ] || exit {code}; echo up; exec sleep 600", stop.Token);
        await Eventually.HoldsAsync(() => Lines.Contains("up"));
        await stop.CancelAsync();
        await running;
        Assert.Equal(7, Lines.Count(line => line.EndsWith($"ended with exit code {code}.", StringComparison.Ordinal)));
    }

    [SkippableFact]
    public async Task It_starts_once_its_folder_is_there()
    {
        using var stop = new CancellationTokenSource();
        var late = Path.Combine(_folder.Path, "disk");
        var running = RunAsync("echo up; exec sleep 600", stop.Token, late);
        await Eventually.HoldsAsync(() => Lines.Any(line => line.Contains(late)));
        Directory.CreateDirectory(late);
        await Eventually.HoldsAsync(() => Lines.Contains("up"));
        await stop.CancelAsync();
        await running;
    }

    [SkippableFact]
    public async Task It_runs_in_the_folder_with_the_variables_and_is_stopped_in_order()
    {
        using var stop = new CancellationTokenSource();
        var running = RunAsync("trap 'echo left; exit 0' TERM; test -f service.json && echo \"$Mesh__Models $HF_TOKEN\"; while :; do sleep 0.05; done", stop.Token);
        await Eventually.HoldsAsync(() => Lines.Contains("a \"b\" %c% $d secret"));
        Assert.Equal(ServiceState.Running, Supervisor.StateIn(_folder.Path));
        await stop.CancelAsync();
        await running;
        Assert.Contains("left", Lines);
        Assert.Equal(ServiceState.Stopped, Supervisor.StateIn(_folder.Path));
    }

    [Fact]
    public async Task A_damaged_plan_is_reported_in_the_log()
    {
        await new Supervisor(_folder.Path, TimeProvider.System).RunAsync(_folder.Write("service.json", "{}"), default);
        Assert.Contains("is damaged", Lines.Single());
        Assert.Equal(ServiceState.Failed, Supervisor.StateIn(_folder.Path));
    }

    [Fact]
    public void The_log_has_a_maximum_size()
    {
        var log = new ServiceLog(_folder.Path, TimeProvider.System, maxBytes: 100);
        for (var i = 0; i < 100; i++)
            log.Write($"line {i}");
        Assert.Equal("line 99", Lines.Last());
        Assert.InRange(Directory.GetFiles(_folder.Path).Sum(file => new FileInfo(file).Length), 1, 300);
    }

    private Task RunAsync(string script, CancellationToken cancellationToken, string? folder = null)
    {
        Skip.If(OperatingSystem.IsWindows(), "The script needs a POSIX shell.");
        var plan = ServicePlan.Of("/bin/sh", ["-c", script], folder ?? _folder.Path, [("Mesh__Models", "a \"b\" %c% $d"), ("HF_TOKEN", "secret")], []);
        return new Supervisor(_folder.Path, TimeProvider.System) { Pause = TimeSpan.FromMilliseconds(10) }
            .RunAsync(_folder.Write("service.json", plan.ToJson()), cancellationToken);
    }
}
