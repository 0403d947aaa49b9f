using System.Diagnostics;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests.Halting;

/// <summary>The program <c>mesh</c>, with the keys in a mesh's data folder.</summary>
internal static class MeshTool
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>Beside this very build.</summary>
    public static string Program { get; } = ProgramOf(new(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar)));

    /// <returns>Its exit code, and all that it said.</returns>
    public static async Task<(int Code, string Said)> RunAsync(string data, params string[] arguments)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var tool = Process.Start(new ProcessStartInfo("dotnet", [Program, .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["Mesh__Data"] = data },
        })!;
        try
        {
            tool.StandardInput.Close();
            var (output, error) = (tool.StandardOutput.ReadToEndAsync(limit.Token), tool.StandardError.ReadToEndAsync(limit.Token));
            await tool.WaitForExitAsync(limit.Token);
            return (tool.ExitCode, $"{await output}{await error}");
        }
        finally
        {
            if (!tool.HasExited)
                tool.Kill();
        }
    }

    private static string ProgramOf(DirectoryInfo own) => Path.Combine(Checkout.Root, "tools", "mesh", "bin", own.Parent!.Name, own.Name, "mesh.dll");
}
