using System.Diagnostics;
using Mesh.Bench.Running;

namespace Mesh.Bench.Peer;

/// <summary>llama.cpp's own server.</summary>
internal static class PeerServer
{
    public const string Variable = "MESH_PEER";

    public static string Command => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } command ? command : "llama-server";

    /// <summary>Its defaults, with the mesh's limit of the context: else it takes memory for all that the model was trained for.</summary>
    /// <param name="command">The program, perhaps with words before it that start it.</param>
    public static string[] CommandOf(string command, string model, int port, bool gpu) =>
        // It takes a number of layers that is greater than the model's; older ones know no "all".
        [.. Words(command), "-m", model, "--host", "127.0.0.1", "--port", $"{port}", "-c", "8192", .. gpu ? ["-ngl", "9999"] : new[] { "--device", "none" }];

    /// <summary>Finds a missing llama-server before the minutes that building and measuring the mesh take.</summary>
    /// <exception cref="BenchException">It does not start.</exception>
    public static Task CheckAsync(string command) => GpusAsync(command);

    /// <summary>The GPUs that it would use.</summary>
    /// <exception cref="BenchException">It does not start.</exception>
    public static async Task<string[]> GpusAsync(string command)
    {
        using var process = Server.Start([.. Words(command), "--list-devices"], []);
        var errors = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync() + await errors;
        await process.WaitForExitAsync();
        // Under this heading each has an indented line with its name first: "  CUDA0: NVIDIA ...".
        return [.. output.Split('\n').SkipWhile(line => !line.StartsWith("Available devices", StringComparison.Ordinal)).Skip(1)
            .TakeWhile(line => line.StartsWith(' ')).Where(line => line.Contains(": ", StringComparison.Ordinal)).Select(line => line.Trim())];
    }

    private static string[] Words(string command) => command.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
