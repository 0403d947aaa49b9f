using Mesh.Contracts.Experts;
using Mesh.Hub;
using Mesh.Platform.Catalog;

namespace Mesh.Runner.Experts;

/// <summary>An expert's projector on this machine, or why it cannot be had. With neither, the expert has none.</summary>
/// <param name="Path">With every link followed.</param>
/// <param name="Stamp">Tells the file from one that has taken its place.</param>
public sealed record FoundProjector(string? Path = null, string? Refusal = null, FileStamp Stamp = default);

/// <summary>Finds projectors on the worker, so that no stored or signed specification has to name one. It makes no request, and refuses no model.</summary>
public static class ProjectorSearch
{
    /// <param name="spec">As it was given: the file that a link leads to has another name and other neighbours.</param>
    public static FoundProjector Find(ExpertSpec spec, ModelRoots roots, HubModels hub)
    {
        try
        {
            return spec.ProjectorPath switch
            {
                ExpertSpec.NoProjector => new(),
                { } name when ModelName.IsOfHub(name) => Cached((hub.Find(spec with { ModelPath = name }), $"The projector '{name}' was not downloaded.")),
                { } path => At(roots.Resolve(path)),
                null when HubModels.IsNamed(spec) => Cached(hub.ProjectorOf(spec)),
                null => ProjectorFiles.Of(spec.ModelPath) is { } path ? At(roots.Resolve(path, spec.ModelPath)) : new(),
            };
        }
        catch (Exception fault) when (fault is HubException or ExpertRefusedException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            return new(Refusal: $"The projector cannot be used. {fault.Message}");
        }
    }

    private static FoundProjector Cached((string? Path, string? Failure) found) => found.Path is { } path ? At(ModelRoots.RealPath(path)) : new(Refusal: found.Failure);

    private static FoundProjector At(string real) => new(real, Stamp: FileStamp.Of(real));
}
