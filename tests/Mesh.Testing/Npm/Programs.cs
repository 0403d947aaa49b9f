using System.Diagnostics;

namespace Mesh.Testing.Npm;

/// <summary>Programs that end by themselves, or are ended.</summary>
public static class Programs
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <returns>The exit code, -1 when it was ended, and all it wrote.</returns>
    public static Task<(int Code, string Output)> RunAsync(string program, string[] arguments, string folder, params (string Name, string Value)[] environment) =>
        RunAsync(Limit, program, arguments, folder, environment);

    /// <inheritdoc cref="RunAsync(string, string[], string, ValueTuple{string, string}[])"/>
    public static async Task<(int Code, string Output)> RunAsync(
        TimeSpan time, string program, string[] arguments, string folder, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = folder, RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        using var limit = new CancellationTokenSource(time);
        // The pipes get a moment more, since what it has said so far shows where it was stuck.
        using var reading = new CancellationTokenSource(time + TimeSpan.FromSeconds(5));
        var said = Task.WhenAll(process.StandardOutput.ReadToEndAsync(reading.Token), process.StandardError.ReadToEndAsync(reading.Token));
        try
        {
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, string.Concat(await said));
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await ((Task)said).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return (-1, $"{program} did not end within {time.TotalMinutes} minutes.\n{string.Concat(said.IsCompletedSuccessfully ? await said : [])}");
        }
    }
}
