using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Platform.Catalog;

namespace Mesh.Runner.Experts;

/// <summary>Finds the file of a draft head on the worker, as <see cref="ProjectorSearch"/> finds a projector.</summary>
public static class HeadSearch
{
    /// <param name="spec">As it was given, before links were followed.</param>
    /// <returns>With every link followed. Null: there is none that this worker may read.</returns>
    public static string? Find(ExpertSpec spec, ModelRoots roots, HubModels hub)
    {
        try
        {
            // The head that the name means is the old version's.
            if (HubModels.IsNamed(spec))
                return spec.StagedVersion is null && hub.HeadOf(spec) is { } cached ? ModelRoots.RealPath(cached) : null;
            return HeadFiles.Of(spec.ModelPath) is { } path ? roots.Resolve(path, spec.ModelPath) : null;
        }
        catch (Exception fault)
            when (fault is HubException or ExpertRefusedException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
