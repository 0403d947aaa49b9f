using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Testing;

namespace Mesh.Bench.Servers;

/// <summary>Commands that must succeed. Each returns its output.</summary>
internal static class Commands
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static string Mesh => Path.ChangeExtension(Models.Tool, null);

    /// <summary>Waits until machines can be invited or paired.</summary>
    public static Task GatewayAsync(Server mesh) => Eventually.AnswersAsync(
        async () => (await mesh.Client.GetFromJsonAsync<JsonElement>("/governance/machines")).GetProperty("gateways").GetArrayLength() > 0, "the mesh has a gateway");

    public static Task<string> RunAsync(Server mesh, params string[] words) => RunAsync(["env", $"Mesh__Data={mesh.Data}", Mesh, .. words, "--url", $"{mesh.Client.BaseAddress}"]);

    /// <exception cref="BenchException">It fails.</exception>
    public static async Task<string> RunAsync(string[] command)
    {
        using var process = Server.Start(command, []);
        try
        {
            var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
            await Task.WhenAll(output, errors, process.WaitForExitAsync()).WaitAsync(Timeout);
            return process.ExitCode == 0 ? await output : throw new BenchException($"'{string.Join(' ', command)}' has failed: {await errors}");
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
