using System.Diagnostics;
using Mesh.Fieldprint.Records;
using Mesh.Inference;
using Mesh.Platform.Catalog;
using Mesh.Platform.Processes;

namespace Mesh.Evaluation.Audits;

/// <summary>This program once more, with kernels of its own.</summary>
public static class KernelProcess
{
    /// <summary>The hidden command that calls <see cref="WriteAsync"/>.</summary>
    public const string Command = "record";

    /// <summary>One process after the other: they would disturb each other, and a model of several threads takes all cores anyway.</summary>
    public static async Task<IReadOnlyList<(string Kernels, IReadOnlyList<Exchange[]> Sessions)>> RecordAsync(
        IReadOnlyList<string> kernels, string models, int texts, Action<string> say, CancellationToken cancellationToken)
    {
        var (sessions, fault) = (new List<(string, IReadOnlyList<Exchange[]>)>(), (EvaluationException?)null);
        foreach (var (number, name) in kernels.Index())
        {
            say($"{name}, {number + 1} of {kernels.Count}");
            try
            {
                sessions.Add((name, await RecordAsync(name, models, texts, cancellationToken)));
            }
            catch (EvaluationException left)
            {
                // Some builds bring kernels that do not run on every processor.
                say($"{name} was skipped: {left.Message}");
                fault = left;
            }
        }
        return sessions.Count > 0 ? sessions : throw fault ?? new EvaluationException("This build of llama.cpp has no selectable CPU kernels.");
    }

    /// <summary>In the new process: has all models read the calibration texts, and writes their sessions to a file.</summary>
    public static async Task WriteAsync(string path, string models, int texts, KernelSource kernels, CancellationToken cancellationToken)
    {
        using var file = new BinaryWriter(File.Create(path));
        foreach (var spec in ModelCatalog.Read(models, Environment.CurrentDirectory))
            foreach (var session in await Reading.AllAsync(spec, new() { Kernels = kernels }, texts, cancellationToken))
                Recordings.Write(file, session);
    }

    /// <summary>The sessions of all models, see <see cref="Reading.AllAsync"/>.</summary>
    /// <exception cref="EvaluationException">It did not succeed; the message is that of the process.</exception>
    private static async Task<IReadOnlyList<Exchange[]>> RecordAsync(string kernels, string models, int texts, CancellationToken cancellationToken)
    {
        var file = Path.GetTempFileName();
        try
        {
            var (variant, source) = kernels == KernelNames.Own ? (null, KernelSource.Auto) : (kernels, KernelSource.Ggml);
            var (code, _, error) = await RunAsync(
                variant, ["fieldprint", Command, "--models", models, "--texts", $"{texts}", "--kernels", $"{source}", "--out", file],
                cancellationToken);
            return code == 0 ? Read(file) : throw new EvaluationException(error.Trim());
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <param name="kernels">Null: the best for this processor.</param>
    public static async Task<(int Code, string Output, string Error)> RunAsync(
        string? kernels, IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        var start = ChildRun.Own("mesh", arguments);
        (start.RedirectStandardOutput, start.RedirectStandardError, start.Environment["MESH_LLAMA_CPU"]) = (true, true, kernels);
        var ran = await Process.RunAndCaptureTextAsync(start, cancellationToken);
        cancellationToken.ThrowIfCancellationRequested();
        return (ran.ExitStatus.ExitCode, ran.StandardOutput, ran.StandardError);
    }

    private static List<Exchange[]> Read(string file)
    {
        using var reader = new BinaryReader(File.OpenRead(file));
        var sessions = new List<Exchange[]>();
        while (reader.BaseStream.Position < reader.BaseStream.Length)
            sessions.Add(Recordings.Read(reader));
        return sessions;
    }
}
