using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;

namespace Router.Api.Workers;

/// <summary>Loads and uses a vocabulary in a child process, which is this program once more: llama.cpp aborts on a bad one.</summary>
internal static class TokenizerTrial
{
    public const string Command = "try-tokenizer";

    /// <summary>The child's first output. Without it, its end says nothing about the vocabulary.</summary>
    private const string Started = "started";

    private const int MaxShown = 1000;

    /// <summary>The largest vocabularies take seconds on a busy machine.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    /// <summary>In the child.</summary>
    /// <returns>The exit code.</returns>
    public static int Run(string path)
    {
        System.Console.Write(Started);
        var trial = Task.Run(() =>
        {
            try
            {
                using var tokenizer = ModelTokenizer.Load(path);
                tokenizer.Exercise();
                return 0;
            }
            catch (ModelLoadException fault)
            {
                System.Console.Error.WriteLine(fault.Message);
                return 1;
            }
        });
        // It must also end when the router is no longer there to end it.
        return trial.Wait(Deadline) ? trial.Result : 1;
    }

    /// <returns>Why the vocabulary cannot be used, for the log; null where it can.</returns>
    /// <exception cref="IOException">The child did not start.</exception>
    public static async Task<string?> FindFaultAsync(string path, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(Deadline, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        using var child = Start(path);
        var (output, error) = (BeginningAsync(child.StandardOutput), BeginningAsync(child.StandardError));
        await using (either.Token.Register(child.Kill))
            await child.WaitForExitAsync(CancellationToken.None);
        var (isStarted, said) = (await output is Started, $"exit code {child.ExitCode}: {await error}");
        cancellationToken.ThrowIfCancellationRequested();
        if (!isStarted)
            throw new IOException($"The process that checks tokenizers did not start; {said}");
        return child.ExitCode == 0 ? null : deadline.IsCancellationRequested ? $"it did not load within {Deadline.TotalSeconds} s" : said;
    }

    private static Process Start(string path)
    {
        var program = typeof(TokenizerTrial).Assembly.GetName().Name;
        // Tests and benchmarks run the router inside another program.
        var start = Path.GetFileName(Environment.ProcessPath) is var own && (own == program || own == $"{program}.exe")
            ? new ProcessStartInfo(Environment.ProcessPath!, [Command, path])
            : new ProcessStartInfo(Dotnet(), [Path.Combine(AppContext.BaseDirectory, $"{program}.dll"), Command, path]);
        (start.RedirectStandardOutput, start.RedirectStandardError, start.CreateNoWindow) = (true, true, true);
        start.Environment["GGML_NO_BACKTRACE"] = "1";   // else an abort starts a debugger
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception fault)
        {
            throw new IOException(fault.Message, fault);
        }
    }

    /// <summary>The one that runs this process, which need not be in PATH.</summary>
    private static string Dotnet() =>
        Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet")) is var path
        && File.Exists(path) ? path : "dotnet";

    private static async Task<string> BeginningAsync(StreamReader stream)
    {
        var text = new char[MaxShown];
        var length = await stream.ReadBlockAsync(text);
        await stream.BaseStream.CopyToAsync(Stream.Null);
        return new string(text, 0, length).Trim();
    }
}
