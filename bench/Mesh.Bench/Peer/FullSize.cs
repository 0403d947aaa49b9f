using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>Models of a real size with random weights, made by ../shared/families/full-size or <see cref="RandomModel"/>, and kept in artifacts/.</summary>
internal static class FullSize
{
    public static string Folder { get; } = Path.Combine(Models.Root, "artifacts", "models");

    /// <param name="shape">Such as llama-1b.</param>
    /// <exception cref="BenchException">The script is missing or fails.</exception>
    public static async Task<string> MakeAsync(string shape)
    {
        var model = Path.Combine(Folder, shape + ".gguf");
        if (File.Exists(model))
            return model;
        Progress.Say($"making {shape}");
        Directory.CreateDirectory(Folder);
        if (shape is RandomModel.Hybrid or RandomModel.Sliding)
            RandomModel.Write(shape, model + ".new");
        else
            await RunScriptAsync(shape, model + ".new");
        File.Move(model + ".new", model);
        return model;
    }

    private static async Task RunScriptAsync(string shape, string model)
    {
        var script = Path.Combine(Models.Shared, "families", "full-size");
        if (!File.Exists(script))
            throw new BenchException($"Making {shape} needs '{script}', which is not in the repository. Name a GGUF file instead.");
        using var process = Server.Start([script, shape, model], []);
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new BenchException($"Failed to make {shape}: {errors.Split('\n').LastOrDefault(line => line.Length > 0)}");
    }
}
