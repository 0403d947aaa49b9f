using System.Diagnostics;
using System.Runtime.InteropServices;
using Mesh.EndToEnd.Tests.Packages;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

/// <summary>The mesh as people have it who have no checkout: installed from a folder of packages, in a home of their own.</summary>
[Collection(nameof(AllPackages)), Trait("Suite", "Full")]
public sealed class PackageTests(AllPackages packages) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    private readonly string _folder = Directory.CreateTempSubdirectory("mesh-package-").FullName;
    private readonly int _port = MeshFixture.FreePort(), _gateway = JoinableMesh.TwoPorts();

    private string Home => Directory.CreateDirectory(Path.Combine(_folder, "home")).FullName;

    private string Tools => Path.Combine(_folder, "tools");

    private string[] Installed => [Path.Combine(Tools, "mesh")];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [SkippableFact]
    public async Task Installed_it_answers_is_governed_and_takes_a_machine_in()
    {
        await InstallAsync();
        using (var package = new ToolPackage(packages.Feed, RuntimeInformation.RuntimeIdentifier))
            package.AssertWhole();
        var programs = Directory.GetFiles(Tools, "*", SearchOption.AllDirectories).Where(file => Path.GetFileName(file) is "dcp" or "Aspire.Dashboard").ToArray();
        Assert.NotEmpty(programs);
        Assert.All(programs, file => Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file).HasFlag(UnixFileMode.OtherExecute), file));
        Assert.Contains($"ExecStart={Installed[0]} up\n", await MeshAsync("service", "install", "--print"));
        Assert.Contains("mesh up [models] [settings]", await MeshAsync("up", "--help"));
        foreach (var (command, file) in new[] { ("eval", "models/eval"), ("eval answers", "bench/answers/kept-back.jsonl"), ("learn compare", "bench/learning/table.json") })
        {
            var words = (await MeshAsync([.. command.Split(' '), "--help"])).Split([' ', ']', '\n']);
            Assert.Contains(words, word => word.StartsWith(Tools, StringComparison.Ordinal) && word.EndsWith(file, StringComparison.Ordinal) && Path.Exists(word));
        }
        Assert.NotEmpty((await UseAsync(Installed, isFirst: true)).Ledger);
    }

    [SkippableFact]
    public async Task A_newer_package_keeps_data_and_settings_installed_or_by_dnx()
    {
        await InstallAsync();
        var (keys, ledger) = await UseAsync(Installed, isFirst: true);

        var newer = packages.NewerFeed;
        await RunAsync(Limit, "dotnet", "tool", "update", "Mesh.Tool", "--tool-path", Tools, "--source", newer);
        Assert.Contains(AllPackages.Newer, await RunAsync(Limit, "dotnet", "tool", "list", "--tool-path", Tools));
        var (keysAfter, ledgerAfter) = await UseAsync(Installed);
        Assert.NotEmpty(keys);
        Assert.Equal(keys, keysAfter);
        Assert.NotEmpty(ledger);
        Assert.Equal(ledger, ledgerAfter[..ledger.Length]);

        Assert.Equal(keys, (await UseAsync(["env", $"NUGET_PACKAGES={Tools}/dnx", "dotnet", "dnx", "Mesh.Tool", "--yes", "--source", newer])).Keys);
    }

    private async Task InstallAsync()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "The scripts need Linux.");
        await RunAsync(Limit, "dotnet", "tool", "install", "Mesh.Tool", "--tool-path", Tools, "--source", packages.Feed);
    }

    /// <summary>One life of the mesh.</summary>
    /// <param name="mesh">The command.</param>
    /// <param name="isFirst">People change a setting and invite a machine; later lives still have both.</param>
    /// <returns>The members' keys and the ledger's entries.</returns>
    private async Task<(string[] Keys, string[] Ledger)> UseAsync(string[] mesh, bool isFirst = false)
    {
        string[] settings = ["--Mesh:Sidecar=embedded", $"--Mesh:Port={_port}", "--Mesh:Gateway:Address=127.0.0.1", $"--Mesh:Gateway:Port={_gateway}"];
        using var up = AppHostProcess.Start(Here([.. AppHostProcess.Terminal, .. isFirst ? WithoutDotnet() : [], .. mesh, "up", .. settings]));
        await up.SaysAsync("Press Ctrl+C to shut down.");
        Assert.Contains($"Everything is kept in {Path.Combine(Home, ".mesh")}.", up.Lines);
        using var router = new HttpClient { BaseAddress = new($"http://127.0.0.1:{_port}") };
        await up.UntilAsync(() => router.HasReadyAsync(6), "six experts are ready");
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?"));
        Assert.Contains("worker-2", await MeshAsync("status"));
        var people = await new People(router, Path.Combine(Home, ".mesh")).ReadyAsync(Limit);
        string[] token = isFirst ? [await VoteAndInviteAsync(people, router)] : [];
        Assert.Equal(6000, (await people.ConfigurationAsync()).Security?.RateLimit);
        using var machine = AppHostProcess.Start(Here([.. AppHostProcess.Terminal, .. mesh, "join", .. token, "--models", JoinedProcess.Model]));
        await machine.UntilAsync(async () => (await router.ExpertsAsync()).Any(e => e is { Id: "sam", State: "ready" }), "the machine has joined");
        Assert.Contains("42", await router.AskAsync("What is 17 + 25?", "sam"));
        var ledger = (await MeshAsync("ledger", "tail", "--lines", "100", "--json")).Split('\n', StringSplitOptions.RemoveEmptyEntries);

        foreach (var program in new[] { machine, up })
        {
            // As a terminal does: everybody in the group gets it.
            await RunAsync(Limit, "kill", "-INT", "--", $"-{program.Process.Id}");
            await program.ExitAsync();
            Assert.Equal(0, program.Process.ExitCode);
        }
        await Eventually.AnswersAsync(async () => !(await RunAsync(Limit, "ps", "-A", "-ww", "-o", "args=")).Contains(Tools), "no process is left", Limit);
        return ([.. Directory.GetFiles(Path.Combine(Home, ".mesh", "governance", "members")).Order().Select(File.ReadAllText)], ledger);
    }

    /// <summary>As for a service: PATH has what the guard of AppHost runs, but no dotnet.</summary>
    private string[] WithoutDotnet()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "path")).FullName;
        foreach (var program in new[] { "setsid", "grep", "sleep" })
            File.CreateSymbolicLink(Path.Combine(folder, program), Path.Combine("/usr/bin", program));
        return ["env", $"PATH={folder}"];
    }

    /// <returns>The token.</returns>
    private async Task<string> VoteAndInviteAsync(People people, HttpClient router)
    {
        var proposal = (await MeshAsync("propose", "rate-limit", "6000", "--reason", "a test", "--as", "ada")).Trim().Split('\n')[^1];
        await people.ApproveAsync(proposal, "ben", "cleo");
        Assert.Equal("promoted", await people.OverAsync(proposal));
        await Eventually.AnswersAsync(async () => (await router.GetStringAsync("/governance/machines")).Contains("worker-1"), "there is a gateway", Limit);
        return (await MeshAsync("invite", "--name", "sam")).Trim();
    }

    /// <summary>A verb without options: it finds the mesh by itself.</summary>
    private Task<string> MeshAsync(params string[] arguments) => RunAsync(Limit, Path.Combine(Tools, "mesh"), arguments);

    /// <summary>Fails with what it said unless it ends well.</summary>
    private async Task<string> RunAsync(TimeSpan time, string program, params string[] arguments)
    {
        var start = Here([program, .. arguments]);
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(time);
        var errors = process.StandardError.ReadToEndAsync(limit.Token);
        var output = await process.StandardOutput.ReadToEndAsync(limit.Token);
        await process.WaitForExitAsync(limit.Token);
        Assert.True(process.ExitCode == 0, $"{program} {string.Join(' ', arguments)}\n{output}{await errors}");
        return output;
    }

    /// <summary>In a folder that is no checkout. The SDK keeps its own home, with the packages that it has.</summary>
    private ProcessStartInfo Here(string[] command)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = Home };
        if (Path.GetFileName(command[0]) != "dotnet")
            start.Environment["HOME"] = Home;
        return start;
    }
}
