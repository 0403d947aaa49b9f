using System.Diagnostics;

namespace Mesh.Testing.Released;

/// <summary>Runs a program that was built beside the tests, in an empty folder.</summary>
public static class BuiltProgram
{
    public static async Task<(int Code, string Output)> RunAsync(string name, params string[] arguments)
    {
        using var folder = new TemporaryFolder();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var process = Process.Start(new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, $"{name}.dll"), .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder.Path,
            Environment = { ["Mesh__Data"] = folder.Path },
        })!;
        try
        {
            var outputs = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(deadline.Token), process.StandardError.ReadToEndAsync(deadline.Token));
            await process.WaitForExitAsync(deadline.Token);
            return (process.ExitCode, string.Concat(outputs));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
