using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Processes;
using Mesh.Store;

namespace Mesh.Workers;

/// <summary>Loads and uses a vocabulary in a child process, which is this program once more: llama.cpp aborts on a bad one.</summary>
public static class TokenizerTrial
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
        var child = await ChildRun.RunAsync(ChildRun.Own(RouterFiles.Program, Command, path), Deadline, time, cancellationToken);
        var said = $"exit code {child.ExitCode}: {child.Error[..Math.Min(child.Error.Length, MaxShown)]}";
        if (child.Output is not Started)
            throw new IOException($"The process that checks tokenizers did not start; {said}");
        return child.ExitCode switch { 0 => null, null => $"it did not load within {Deadline.TotalSeconds} s", _ => said };
    }
}
