using System.Diagnostics;
using Mesh.Fieldprint.Records;
using Mesh.Inference;
using Mesh.Platform.Processes;

namespace Mesh.Tool.Fieldprint;

/// <summary>This program once more, with kernels of its own.</summary>
internal static class KernelProcess
{
    /// <summary>The sessions of all models, see <see cref="Reading.AllAsync"/>.</summary>
    /// <exception cref="ToolException">It did not succeed; the message is that of the process.</exception>
    public static async Task<IReadOnlyList<Exchange[]>> RecordAsync(string kernels, string models, int texts, CancellationToken cancellationToken)
    {
        var file = Path.GetTempFileName();
        try
        {
            var (variant, source) = kernels == KernelNames.Own ? (null, KernelSource.Auto) : (kernels, KernelSource.Ggml);
            var (code, _, error) = await RunAsync(
                variant, ["fieldprint", RecordVerb.Name, "--models", models, "--texts", $"{texts}", "--kernels", $"{source}", "--out", file],
                cancellationToken);
            return code == ExitCode.Ok ? Read(file) : throw new ToolException(ExitCode.Refused, error.Trim());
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
