using System.Diagnostics;
using Xunit;

namespace Mesh.Testing.Models;

/// <summary>A quantized copy of a model, which llama-quantize makes. The test is skipped where that program is absent.</summary>
public sealed class QuantizedModel : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);
    private readonly TemporaryFolder _folder;

    /// <param name="type">ggml's name, such as Q4_K.</param>
    /// <param name="tensors">A regular expression for the matrices that get the type.</param>
    /// <param name="others">The type of the other matrices.</param>
    public QuantizedModel(string source, string type, string tensors = "weight", string others = "Q8_0")
    {
        var program = TestData.Need("bin/llama-quantize");
        _folder = new();
        Path = System.IO.Path.Combine(_folder.Path, $"{type}.gguf");
        string[] arguments = ["--allow-requantize", "--tensor-type", $"{tensors}={type}", source, Path, others];
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEndAsync();
        process.BeginOutputReadLine();
        if (!process.WaitForExit(Timeout))
        {
            process.Kill();
            throw new TimeoutException($"{source} was not quantized within {Timeout.TotalMinutes} minutes.");
        }
        Assert.True(process.ExitCode == 0, errors.Result);
    }

    public string Path { get; }

    public void Dispose() => _folder.Dispose();
}
