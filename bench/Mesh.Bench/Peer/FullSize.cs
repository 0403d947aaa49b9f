using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>Models of a real size with random weights, made by tests/tools/full-size, and kept in artifacts/.</summary>
internal static class FullSize
{
    public const string Hybrid = "qwen35-2b";

    public static string[] Shapes { get; } = ["llama-1b", "llama-8b", "qwen-0.6b", "qwen-4b", Hybrid, "gemma3-1b", "granite-3b"];

    public static string Folder { get; } = Path.Combine(Models.Root, "artifacts", "models");

    /// <param name="name">A file or a shape.</param>
    public static async Task<string> ModelAsync(string name) => Shapes.Contains(name) ? await MakeAsync(name) : Arguments.File(name);

    /// <param name="shape">Such as llama-1b.</param>
    /// <exception cref="BenchException">The script fails.</exception>
    public static async Task<string> MakeAsync(string shape)
    {
        var model = Path.Combine(Folder, shape + ".Q4_K_M.gguf");
        if (File.Exists(model))
            return model;
        Progress.Say($"making {shape}");
        Directory.CreateDirectory(Folder);
        await RunScriptAsync(shape, model + ".new");
        File.Move(model + ".new", model);
        return model;
    }

    private static async Task RunScriptAsync(string shape, string model)
    {
        using var process = Server.Start([Path.Combine(Models.Root, "tests", "tools", "full-size"), shape, model], []);
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new BenchException($"Failed to make {shape}: {errors.Split('\n').LastOrDefault(line => line.Length > 0)}");
    }
}
