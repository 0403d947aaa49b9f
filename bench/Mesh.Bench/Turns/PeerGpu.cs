using Mesh.Bench.Peer;
using Mesh.Bench.Running;
using Mesh.Inference.Gpus;

namespace Mesh.Bench.Turns;

/// <summary>Both sides go on with the CPU where they find no GPU; their figures would then stand under a false name.</summary>
internal static class PeerGpu
{
    /// <param name="peer">The command that starts llama-server.</param>
    /// <exception cref="BenchException">One side has no GPU; the message says which, and why.</exception>
    public static async Task CheckAsync(string peer)
    {
        var settings = GpuSettings.Read(name => Environment.GetEnvironmentVariable(name.Replace(":", "__")), probe: "Expert.Worker");
        // This also downloads the libraries, so that no round does.
        var survey = await GpuSearch.UseAsync(settings, null, TimeProvider.System, CancellationToken.None);
        if (survey.Reason is { } lack)
            throw new BenchException($"The mesh has no GPU. {lack}");
        Progress.Say($"the mesh uses {string.Join(", ", survey.Hardware.Gpus.Select(gpu => $"{gpu.Name}: {gpu.Description}"))}");
        var gpus = await PeerServer.GpusAsync(peer);
        if (gpus.Length == 0)
            throw new BenchException($"llama-server has no GPU: '{peer} --list-devices' names none. Set {PeerServer.Variable} to one that is built for this GPU.");
        Progress.Say($"llama-server uses {string.Join(", ", gpus)}");
    }
}
