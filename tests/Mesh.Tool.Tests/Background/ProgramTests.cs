using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Mesh.Hosting.Services;
using Mesh.Platform.Paths;
using Mesh.Platform.Processes;
using Mesh.Testing;
using Mesh.Testing.Hub;
using Mesh.Testing.Sidecars;
using Mesh.Tool.Models;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Background;

/// <summary>The real program, with the mesh that it starts.</summary>
[Trait("Suite", "Full")]
public sealed class ProgramTests : IAsyncLifetime, IDisposable
{
    private const string Unix = "hf:ada/Unix-GGUF:Q8_0", Sum = "What is 17 + 25?";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];
    private readonly List<(string Name, string Value)> _settings = [("Mesh__Data", "data"), ("HF_HOME", "hub")];
    private StandInHub _hub = null!;

    private string Data => Path.Combine(_folder.Path, "data");

    public async Task InitializeAsync()
    {
        _hub = await StandInHub.StartAsync();
        _hub.Add("ada/Unix-GGUF", "unix-Q8_0.gguf", await File.ReadAllBytesAsync(Checkout.Model("unix")));
        File.Copy(Checkout.Model("arithmetic"), Path.Combine(_folder.Path, "sums.gguf"));
    }

    public async Task DisposeAsync()
    {
        await RunAsync(ExitCode.Ok, "down");
        await _hub.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_mesh_is_started_by_a_question_and_keeps_what_was_pulled()
    {
        var both = await Task.WhenAll(AskAsync(), AskAsync());
        Assert.All(both, ran => Assert.Contains("42", ran.Output));
        Assert.Single(both, ran => ran.Error.Contains("Starting the mesh in the background"));
        Assert.Equal(["sums"], await NamesAsync());
        Assert.Contains("100 % of", (await RunAsync(ExitCode.Ok, "pull", Unix)).Error);

        Assert.Equal("The mesh has stopped.", (await RunAsync(ExitCode.Ok, "down")).Line);
        Assert.False(DataLock.IsHeld(Data));
        Assert.Contains("Stopped everything", await File.ReadAllTextAsync(ServiceLog.FileIn(Data)));
        Assert.Contains("mesh run MODEL", (await RunAsync(ExitCode.Unreachable, "list")).Error);

        await AskAsync();
        Assert.Equal(["sums", Unix], await NamesAsync());
        Assert.Equal("Unloaded sums.", (await RunAsync(ExitCode.Ok, "stop", "sums")).Line);
        using var quick = new StringWriter();
        Assert.True(QuickList.TryPrint(name => name == "Mesh__Data" ? Data : null, quick));
        Assert.Matches("\nsums .* unloaded +sums.gguf", quick.ToString());
        Assert.Contains("Freed", (await RunAsync(ExitCode.Ok, "rm", Unix)).Line);
        Assert.Equal(["sums"], await NamesAsync());
    }

    [Fact]
    public async Task A_download_that_starts_the_mesh_is_kept_and_is_one_model()
    {
        Assert.Contains("100 % of", (await RunAsync(ExitCode.Ok, "run", Unix, "Hi", "--max-tokens", "2")).Error);
        Assert.Equal([Unix], await NamesAsync());
        await RunAsync(ExitCode.Ok, "down");
        await AskAsync();
        Assert.Equal(["sums", Unix], await NamesAsync());
    }

    [Fact]
    public async Task A_start_that_fails_says_why()
    {
        using var other = new TcpListener(IPAddress.Loopback, _port);
        other.Start();
        Assert.Contains($"The mesh has ended: Port {_port}", (await RunAsync(ExitCode.Refused, "run", "sums.gguf", Sum)).Error);
        Assert.False(DataLock.IsHeld(Data));
    }

    [Fact]
    public async Task A_replaced_home_stops_and_starts_only_if_its_owner_allows_that_or_the_mesh_moves_back()
    {
        await AskAsync();
        _settings.Add(("MESH_PASSPHRASE", "a long passphrase"));
        await RunAsync(ExitCode.Ok, "backup", "home.backup");

        ReplacedHome.Mark(Data);

        await Eventually.HoldsAsync(() => !DataLock.IsHeld(Data), "the home has stopped");
        Assert.Contains("this home was replaced", await File.ReadAllTextAsync(ServiceLog.FileIn(Data)));
        Assert.Contains("This home was replaced", (await RunAsync(ExitCode.Refused, "run", "sums.gguf", Sum)).Error);

        _settings.Add(("Mesh__AllowReplaced", "true"));
        await AskAsync();
        await RunAsync(ExitCode.Ok, "down");
        _settings.RemoveAt(_settings.Count - 1);

        Directory.Move(Data, $"{Data}.old");
        await RunAsync(ExitCode.Ok, "restore", "home.backup");
        await AskAsync();
    }

    [Fact]
    public async Task A_setting_that_only_the_worker_refuses_is_named_too()
    {
        _settings.Add(("Mesh__Worker__MemoryBudget", "much"));
        Assert.Contains("Mesh__Worker__MemoryBudget", (await RunAsync(ExitCode.Refused, "run", "sums.gguf", Sum)).Error);
    }

    [SkippableFact]
    public async Task A_launched_tool_gets_its_arguments_and_gives_its_exit_code()
    {
        Skip.If(OperatingSystem.IsWindows(), "The tool is a shell script.");
        var tool = Path.Combine(_folder.Path, "opencode");
        await File.WriteAllTextAsync(tool, "#!/bin/sh\nprintf '%s|' $PPID \"$@\"; exit 7\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(tool, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        _settings.Add(("PATH", $"{_folder.Path}:{Environment.GetEnvironmentVariable("PATH")}"));

        var ran = await RunAsync(7, "launch", "opencode", "sums.gguf", "--", "--help", "", "--", "@a b");

        // It is this test's own child, so signals and the terminal are its own too.
        Assert.Equal($"{Environment.ProcessId}|--help||--|@a b|", ran.Output);
        Assert.Matches("(?s)support for tools.*MaxContext.*'sums'", ran.Error);
        foreach (var words in (string[][])[["run", "--", "-x"], ["-c", "hi"], ["fix it"], ["."]])
            Assert.Equal(words, (await RunAsync(7, ["launch", "opencode", .. words])).Output.Split('|')[1..^1]);
        Assert.Contains("no model 'sumz'", (await RunAsync(ExitCode.Usage, "launch", "opencode", "sumz")).Error);
    }

    [SkippableFact]
    public async Task A_launched_tool_gets_the_model_of_its_option_in_every_role()
    {
        Skip.If(OperatingSystem.IsWindows(), "The tool is a shell script.");
        var tool = _folder.Write("claude", "#!/bin/sh\nshift 2; echo $ANTHROPIC_MODEL $ANTHROPIC_DEFAULT_HAIKU_MODEL \"$@\"\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(tool, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        _settings.Add(("PATH", $"{_folder.Path}:{Environment.GetEnvironmentVariable("PATH")}"));

        foreach (var words in (string[])["--model sums.gguf -- -p hi", "-p --model=sums hi", "sums -m opus -p hi", "mesh -m sums -p hi"])
        {
            var ran = await RunAsync(ExitCode.Ok, ["launch", "claude", .. words.Split(' ')]);
            Assert.Equal(("sums sums -p hi", words[0] == 'm'), (ran.Line, ran.Error.Contains("Two models")));
        }
    }

    private Task<Ran> AskAsync() => RunAsync(ExitCode.Ok, "run", "sums.gguf", Sum, "--temperature", "0");

    private async Task<IEnumerable<string>> NamesAsync() => (await RunAsync(ExitCode.Ok, "list")).Output.TrimEnd().Split('\n')[1..].Select(line => line.Split(' ')[0]);

    /// <summary>It reads both outputs to their ends, as a shell does. So it would time out if the mesh had inherited one.</summary>
    private async Task<Ran> RunAsync(int code, params string[] arguments)
    {
        var start = ChildRun.Own("mesh", arguments);
        (start.WorkingDirectory, start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError) = (_folder.Path, true, true, true);
        foreach (var (name, value) in _settings.Append(("Mesh__Port", $"{_port}")).Append(("HF_ENDPOINT", _hub.Url)))
            start.Environment[name] = value;
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(4));
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        var said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(deadline.Token), process.StandardError.ReadToEndAsync(deadline.Token));
        await process.WaitForExitAsync(deadline.Token);
        var ran = new Ran(process.ExitCode, said[0], said[1]);
        Assert.True(ran.Code == code, $"{ran}");
        return ran;
    }
}
