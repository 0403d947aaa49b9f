using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Expert.Worker.Experts;

/// <summary>
/// Divides the memory that no weights take among the experts, for their contexts. It counts the whole catalogue, because the other workers of the machine host the
/// rest of it, and the experts of an ensemble all read the same long prompt.
/// </summary>
internal sealed class SpareMemory(long budget, IReadOnlyList<ExpertSpec> catalogue)
{
    /// <summary>A smaller model needs no share worth counting.</summary>
    private const long SmallModel = 32 << 20;

    /// <param name="spec">With the path of its file.</param>
    public long ShareOf(ExpertSpec spec)
    {
        var own = BytesOf(spec.ModelPath) ?? 0;
        // A file that is not here yet counts as one of this size.
        var others = catalogue.Where(other => other.Id != spec.Id && MachineModel.MachineOf(other.ModelPath) is null)
            .Select(other => (Path: other.ModelPath, Bytes: BytesOf(other.ModelPath) ?? own)).ToList();
        var named = catalogue.FirstOrDefault(entry => entry.Id == spec.Id)?.ModelPath ?? spec.ModelPath;
        var weights = own + others.Where(other => other.Path != named).Distinct().Sum(other => other.Bytes);
        return Math.Max(0, budget - weights) / (1 + others.Count(other => other.Bytes >= SmallModel));
    }

    private static long? BytesOf(string model) => SplitFile.All(model) is var parts && parts.All(File.Exists) ? parts.Sum(LengthOf) : null;

    /// <summary>The hub's cache is made of links.</summary>
    private static long LengthOf(string path) => (File.ResolveLinkTarget(path, returnFinalTarget: true) ?? new FileInfo(path)) is FileInfo { Exists: true } file ? file.Length : 0;
}
