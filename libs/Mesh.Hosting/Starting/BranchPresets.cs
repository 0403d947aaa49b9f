using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Presets;
using Mesh.Platform.Paths;

namespace Mesh.Hosting.Starting;

/// <summary>A preset whose branches ship with the mesh. It brings its catalogue and its gate, and gives way to the tiny experts where its base cannot be had.</summary>
internal static class BranchPresets
{
    /// <summary>A network that swallows requests must not hold up the start for longer.</summary>
    public static readonly TimeSpan HubLimit = TimeSpan.FromSeconds(5);

    private static readonly string Tool = Installation.Folder is null ? "dotnet run --project tools/mesh --" : "mesh";

    /// <param name="shipped">The folder of the models that ship.</param>
    /// <param name="variable">Of the environment.</param>
    /// <exception cref="StartException">There is no such preset, or a variable is wrong.</exception>
    public static async Task ApplyAsync(MeshSettings mesh, string shipped, Func<string, string?> variable, TextWriter screen, TimeProvider time)
    {
        var entries = mesh.Models.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        try
        {
            if (Array.Find(entries, HasBranches) is not { } entry)
                return;
            var (preset, settings, name) = (Preset.Find(entry)!, HubSettings.From(variable), Preset.ModelsOf(entry)[0]);
            using var hub = new ModelHub(settings, time);
            // The tiny experts have tokens of their own and cannot stand beside other models. Then the workers wait for the network, as for any name.
            if (entries.Length == 1 && await hub.WhyNotAsync(name, HubLimit) is { } reason)
            {
                await screen.WriteLineAsync($"""
                    The bundled models answer instead of {entry}, because its base model is not on this machine. {reason}
                      With a network:          {Tool} models pull {entry}
                      With a copy of the file: {Tool} models pull {entry} --from {name.File}
                    Then start the mesh again.
                    """);
                mesh.Models = shipped;
                return;
            }
            if (new ModelCache(settings).Find(name) is null)
                await screen.WriteLineAsync(preset.ToString());
            mesh.Models = string.Join(';', entries.Select(e => HasBranches(e) ? Preset.Expand(e, shipped) : e));
            mesh.OfferGate(Path.Combine(shipped, preset.Name));
        }
        catch (Exception fault) when (fault is HubException or IOException or UnauthorizedAccessException)
        {
            throw new StartException($"Mesh__Models: {fault.Message}");
        }
    }

    private static bool HasBranches(string entry) => Preset.Find(entry) is { HasBranches: true };
}
