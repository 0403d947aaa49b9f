using CommunityToolkit.Aspire.Hosting.Dapr.Trial;
using Mesh.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Time.Testing;

namespace CommunityToolkit.Aspire.Hosting.Dapr.Tests;

/// <summary>Shell scripts play the installations that do not work.</summary>
public sealed class DaprTrialTests : IDisposable
{
    private const string Hang = "exec sleep 600";
    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-dapr-").FullName;
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [SkippableTheory]
    [InlineData("echo 1.15.4", "it has version 1.15.4, and the mesh needs 1.16 or newer")]
    [InlineData("echo edge; echo more", "daprd gives 'edge more' as its version")]
    [InlineData("echo first; echo 'no libc' >&2; exit 3", "daprd ended with exit code 3 (no libc)")]
    public async Task A_daprd_without_a_usable_version_gives_way_to_the_embedded_sidecar(string daprd, string why)
    {
        Install(daprd);
        AssertEmbedded(await CheckAsync(), why);
    }

    [SkippableFact]
    public async Task So_does_a_program_for_another_processor()
    {
        Install("");
        await File.WriteAllBytesAsync(Path.Combine(_folder, "daprd"), [0x7f, .. "ELF"u8, 2, 1, 1, .. new byte[57]]);
        AssertEmbedded(await CheckAsync(), "daprd does not run on this machine");
    }

    [SkippableFact]
    public async Task So_does_a_daprd_that_hangs_before_it_tells_its_version()
    {
        Install(Hang);
        var checking = CheckAsync();
        _time.Advance(DaprRuntime.VersionTimeout);
        AssertEmbedded(await checking, "daprd did not print its version within 10 s");
    }

    /// <param name="seconds">How long the scheduler lives. With 1, it outlives the first health check.</param>
    [SkippableTheory]
    [InlineData(0), InlineData(1)]
    public async Task So_does_a_Dapr_whose_scheduler_exits_and_the_trial_leaves_no_file(int seconds)
    {
        Install(Tells("1.18.3"), scheduler: $"sleep {seconds}; echo 'time=now level=fatal msg=\"no etcd\"'; exit 1");
        AssertEmbedded(await CheckAsync(), "scheduler ended with exit code 1 (msg=\"no etcd\")");
        Assert.False(Directory.Exists(Path.Combine(_folder, "trial")));
    }

    [SkippableFact]
    public async Task So_does_a_Dapr_that_never_becomes_healthy_and_its_programs_are_ended()
    {
        var file = Path.Combine(_folder, "pid");
        Install(Tells("1.17.0-rc.1"), scheduler: $"echo $$ > '{file}.new'; mv '{file}.new' '{file}'; {Hang}");
        var checking = CheckAsync();
        await Eventually.HoldsAsync(() => File.Exists(file) || checking.IsCompleted);
        _time.Advance(DaprTrial.StartTimeout);
        AssertEmbedded(await checking, "placement did not come up within 30 s");
        Assert.Throws<ArgumentException>(() => System.Diagnostics.Process.GetProcessById(int.Parse(File.ReadAllText(file))));
    }

    [SkippableTheory]
    [InlineData("1.15.4", true), InlineData("1.16.19", true), InlineData("1.17.0", false), InlineData("1.18.3", false), InlineData("edge", false)]
    public async Task A_Dapr_that_was_asked_for_is_used_and_gets_a_disseminate_timeout_only_where_that_is_a_delay(string version, bool gets)
    {
        Install(Tells(version));
        var runtime = await CheckAsync("daprd");
        Assert.Equal((_folder, null), (runtime.Folder, runtime.Notice));
        var flags = new DaprFlags(new(Path.Combine(_folder, "certificates")), runtime.Version).Placement("1", "2", "3");
        Assert.Equal(gets, flags.Contains("--disseminate-timeout"));
    }

    private static string Tells(string version) => $"[ \"$1\" = --version ] && echo {version} && exit; {Hang}";

    private void AssertEmbedded(DaprRuntime runtime, string why)
    {
        Assert.Null(runtime.Folder);
        Assert.StartsWith($"The Dapr in '{_folder}' is not used: {why}", runtime.Notice);
        Assert.EndsWith("Using the embedded sidecar instead.", runtime.Notice);
        Assert.DoesNotContain('\n', runtime.Notice!);
    }

    private void Install(string daprd, string scheduler = Hang)
    {
        Skip.If(OperatingSystem.IsWindows(), "Needs a shell.");
        foreach (var (name, script) in new[] { ("daprd", daprd), ("placement", Hang), ("scheduler", scheduler) })
        {
            File.WriteAllText(Path.Combine(_folder, name), $"#!/bin/sh\n{script}\n");
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(Path.Combine(_folder, name), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    private Task<DaprRuntime> CheckAsync(string sidecar = "") =>
        DaprRuntime.Find(new ConfigurationBuilder().AddInMemoryCollection([new("Mesh:Sidecar", sidecar)]).Build(), _folder, usual: [])
            .CheckAsync(new DaprTrial(Path.Combine(_folder, "trial"), _time).RunAsync, _time).WaitAsync(TimeSpan.FromMinutes(1));
}
