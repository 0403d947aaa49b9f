using System.Diagnostics;
using System.Text.RegularExpressions;
using Mesh.EndToEnd.Tests.Halting;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.LastRelease;

/// <summary>The programs of a release. They are built from the repository's history, once, in <c>artifacts/released</c>.</summary>
public sealed partial class ReleaseBuild
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(40);
    private readonly Lazy<Task<string?>> _built;

    private ReleaseBuild(string commit) => (Commit, _built) = (commit, new(BuildAsync));

    /// <summary>The commit that <c>tests/released/README.md</c> names.</summary>
    public static ReleaseBuild Last { get; } = new(
        NamedCommit().Match(File.ReadAllText(Path.Combine(Checkout.Root, "tests", "released", "README.md"))) is { Success: true } named
            ? named.Groups[1].Value : throw new InvalidDataException("tests/released/README.md names no commit."));

    /// <summary>The release of format 20.</summary>
    public static ReleaseBuild OfFormat20 { get; } = Last.Commit == "1a78f4b4" ? Last : new("1a78f4b4");

    /// <summary>The release of format 10. It knows no voters, backups or homes' numbers.</summary>
    public static ReleaseBuild OfFormat10 { get; } = new("f28b5a86");

    /// <summary>The release of format 6. It has no <c>mesh serve</c>, splits or memories, so today's mesh must keep more from it.</summary>
    public static ReleaseBuild OfFormat6 { get; } = new("452d7ce5");

    public string AppHost => Path.Combine(Folder, "AppHost", "bin", "Debug", "net10.0", "AppHost.dll");

    public string Tool => Path.Combine(Folder, "tools", "mesh", "bin", "Debug", "net10.0", "mesh.dll");

    /// <summary>What starts its <c>mesh</c>.</summary>
    public string[] Command => ["dotnet", Tool];

    private string Commit { get; }

    private string Folder => Path.Combine(Checkout.Root, "artifacts", "released", Commit);

    /// <returns>Why it cannot be built here; null: it is built.</returns>
    public Task<string?> EnsureAsync() => _built.Value;

    /// <summary>Runs the release's command, which must succeed.</summary>
    /// <returns>Its output, and then what it said on standard error.</returns>
    public async Task<string> RunAsync(string data, params string[] arguments)
    {
        var (code, said) = await MeshTool.RunProgramAsync(Tool, data, arguments);
        Assert.True(code == 0, $"`mesh {string.Join(' ', arguments)}` of {Commit} ended with {code}: {said}");
        return said;
    }

    /// <summary>Proposes with the release's command, approves with it, and waits until the change is in force.</summary>
    /// <returns>The proposal's hash.</returns>
    public async Task<string> VoteInAsync(string data, params string[] operation)
    {
        var hash = (await RunAsync(data, ["propose", .. operation, "--as", "ada", "--reason", "a test", "--wait", "false"]))[..64];
        await ApproveAsync(data, hash);
        return hash;
    }

    /// <summary>Approves a proposal of ada's with the release's command, and waits until the change is in force.</summary>
    public async Task ApproveAsync(string data, string hash)
    {
        foreach (var member in (string[])["ben", "cleo"])
            await RunAsync(data, "approve", hash, "--as", member, "--yes");
        await RunAsync(data, "show", hash, "--wait");
    }

    private async Task<string?> BuildAsync()
    {
        var marker = Path.Combine(Folder, "built");
        if (File.Exists(marker))
            return null;
        if (!OperatingSystem.IsLinux())
            return "Releases are run on Linux only.";
        if ((await StepAsync("git", "cat-file", "-e", $"{Commit}^{{commit}}")).Code != 0)
            return $"The history of this clone lacks the release {Commit}. Run `git fetch --unshallow`.";
        var archive = Directory.CreateDirectory(Folder).FullName + ".tar";
        string[][] steps =
        [
            ["git", "archive", "--output", archive, Commit],
            // The releases are for .NET 10. Today's SDK builds them, with warnings that they never saw, and today's runtime runs them.
            ["tar", "-xf", archive, "-C", Folder, "--exclude=global.json"],
            .. ((string[])["tools/mesh", "AppHost"]).Select(project => (string[])
            [
                "dotnet", "build", Path.Combine(Folder, project), "-nodeReuse:false", "-p:MeshReadyToRun=false",
                "-p:RunAnalyzersDuringBuild=false", "-p:TreatWarningsAsErrors=false", "-p:RollForward=Major",
            ]),
        ];
        foreach (var step in steps)
            if (await StepAsync(step) is (not 0, var said))
                Assert.Fail($"`{string.Join(' ', step)}` failed: {said}");
        File.Delete(archive);
        await File.WriteAllTextAsync(marker, "");
        return null;
    }

    private static async Task<(int Code, string Said)> StepAsync(params string[] command)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = Checkout.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        try
        {
            var said = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(limit.Token), process.StandardError.ReadToEndAsync(limit.Token));
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, string.Concat(said));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }

    [GeneratedRegex("commit `([0-9a-f]{8,40})`")]
    private static partial Regex NamedCommit();
}
