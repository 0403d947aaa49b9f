using Mesh.Contracts.Experts;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Hub.Presets;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;

namespace Mesh.Hub;

/// <summary>Experts for a program that loads them itself: presets and names of the hub become the files that are on this machine. It downloads nothing.</summary>
public static class LocalExperts
{
    /// <param name="models">As <c>Mesh__Models</c>.</param>
    /// <param name="variable">Of the environment.</param>
    /// <exception cref="CatalogException">An entry is wrong, or its model is not on this machine; the message says what to do.</exception>
    public static IReadOnlyList<ExpertSpec> Read(string models, string baseDirectory, Func<string, string?> variable)
    {
        try
        {
            return [.. ModelCatalog.Read(Preset.ExpandAll(models, Installation.Models), baseDirectory, variable)
                .Select(spec => spec with { ProjectorPath = null }) // these programs only read text
                .Select(spec => ModelName.IsOfHub(spec.ModelPath) ? spec with { ModelPath = PathOf(spec.ModelPath, variable) } : spec)];
        }
        catch (HubException fault)
        {
            throw new CatalogException(fault.Message);
        }
    }

    private static string PathOf(string name, Func<string, string?> variable) => new ModelCache(HubSettings.From(variable)).FindClosest(HubName.Parse(name))?.Path
        ?? throw new CatalogException($"'{name}' is not on this machine. `mesh models pull {name}` downloads it.");
}
