using Mesh.Hub;
using Mesh.Hub.Cache;
using Mesh.Hub.Names;
using Mesh.Platform.Catalog;

namespace AppHost.Starting;

/// <summary>
/// Experts on one file share its weights within a worker. Two workers would each count them against their budget,
/// and each keep a copy on a GPU, or where ggml's kernels repack them.
/// </summary>
internal static class SharedModels
{
    /// <summary>A second copy of a smaller file costs less than a second worker is worth.</summary>
    public const long LargeBytes = 128L << 20;

    /// <summary>Whether several experts use one large file, and none asks for replicas. A model that is not downloaded yet counts as small.</summary>
    /// <param name="models">A sound catalogue.</param>
    /// <param name="variable">Of the environment.</param>
    public static bool NeedOneWorker(string models, Func<string, string?> variable) => ModelCatalog.Read(models, Environment.CurrentDirectory) is var specs
        && specs.All(spec => spec.Replicas == 1) && specs.GroupBy(spec => spec.ModelPath).Any(users => users.Count() > 1 && BytesOf(users.Key, variable) > LargeBytes);

    private static long BytesOf(string model, Func<string, string?> variable) =>
        (ModelName.IsOfHub(model) ? new ModelCache(HubSettings.From(variable)).Find(HubName.Parse(model))?.Path : model) is { } path
            ? SplitFile.All(path).Where(File.Exists).Sum(part => (File.ResolveLinkTarget(part, returnFinalTarget: true) as FileInfo ?? new(part)).Length)
            : 0;
}
