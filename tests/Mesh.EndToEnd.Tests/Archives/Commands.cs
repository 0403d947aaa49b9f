using System.Diagnostics;
using Mesh.Platform.Processes;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Archives;

/// <summary>Runs the programs that make, install and hold archives.</summary>
internal static class Commands
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30);

    public static Task<ChildResult> RunAsync(params string[] command) => ChildRun.RunAsync(
        new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = Checkout.Root }, Limit, TimeProvider.System, CancellationToken.None);

    /// <returns>The output of a command that must succeed.</returns>
    public static async Task<string> SucceedsAsync(this Task<ChildResult> run)
    {
        var result = await run;
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }

    /// <summary>The command must fail with one line that has these words.</summary>
    public static async Task FailsAsync(this Task<ChildResult> run, string words)
    {
        var result = await run;
        Assert.True(result is { ExitCode: 1 } && result.Error.Contains(words) && !result.Error.Contains('\n'), $"{result}");
    }

    public static void SkipWithout(params string[] programs)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "The scripts need Linux.");
        foreach (var program in programs)
            Skip.IfNot(Environment.GetEnvironmentVariable("PATH")!.Split(':').Any(folder => File.Exists(Path.Combine(folder, program))), $"{program} is not installed.");
    }
}
