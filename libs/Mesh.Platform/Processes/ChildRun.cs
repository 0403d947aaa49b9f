using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;

namespace Mesh.Platform.Processes;

/// <summary>What a child process has left.</summary>
/// <param name="ExitCode">Null: it was killed at its deadline.</param>
/// <param name="Output">At most <see cref="ChildRun.MaxCharacters"/>, trimmed; <paramref name="Error"/> too.</param>
public sealed record ChildResult(int? ExitCode, string Output, string Error);

/// <summary>Runs a program to its end. Native code that may abort is tried in this way.</summary>
public static class ChildRun
{
    public const int MaxCharacters = 64 << 10;

    /// <summary>A process that is stuck in a driver may not even die.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    /// <summary>The one that runs this process, which need not be in PATH.</summary>
    public static string Dotnet =>
        Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet")) is var path
        && File.Exists(path) ? path : "dotnet";

    /// <summary>A program of the mesh that is this one, or lies beside it. The <c>mesh</c> command stands in for all of them, so an archive needs no <c>dotnet</c>.</summary>
    /// <param name="program">The name of its assembly.</param>
    public static ProcessStartInfo Own(string program, params IEnumerable<string> arguments)
    {
        var start = Path.GetFileName(Environment.ProcessPath) is var own && (own == program || own == $"{program}.exe" || Assembly.GetEntryAssembly()?.GetName().Name == "mesh")
            && own is not ("dotnet" or "dotnet.exe")
            ? new ProcessStartInfo(Environment.ProcessPath!, arguments)
            : new ProcessStartInfo(Dotnet, [Path.Combine(AppContext.BaseDirectory, $"{program}.dll"), .. arguments]);
        start.Environment["GGML_NO_BACKTRACE"] = "1";   // else an abort of llama.cpp starts a debugger
        return start;
    }

    /// <exception cref="IOException">It did not start.</exception>
    public static async Task<ChildResult> RunAsync(ProcessStartInfo start, TimeSpan deadline, TimeProvider time, CancellationToken cancellationToken)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError, start.CreateNoWindow) = (true, true, true);
        using var child = Start(start);
        var (output, error) = (BeginningAsync(child.StandardOutput), BeginningAsync(child.StandardError));
        var exit = child.WaitForExitAsync(CancellationToken.None);
        await exit.WaitAsync(deadline, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        int? code = exit.IsCompleted ? child.ExitCode : null;
        if (code is null)
            child.Kill(entireProcessTree: true);
        await Task.WhenAll(exit, output, error).WaitAsync(Grace, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return new(code, output.IsCompletedSuccessfully ? await output : "", error.IsCompletedSuccessfully ? await error : "");
    }

    private static Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception fault)
        {
            throw new IOException(fault.Message, fault);
        }
    }

    private static async Task<string> BeginningAsync(StreamReader stream)
    {
        var text = new char[MaxCharacters];
        var length = await stream.ReadBlockAsync(text);
        await stream.BaseStream.CopyToAsync(Stream.Null);
        return new string(text, 0, length).Trim();
    }
}
