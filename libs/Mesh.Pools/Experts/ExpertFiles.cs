using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Mesh.Pools.Experts;

/// <summary>The stamps that the experts' files had when their workers were told to read them. Immutable.</summary>
internal sealed class ExpertFiles
{
    private readonly Dictionary<ExpertId, (ExpertSpec Spec, string Stamp)> _known = [];
    private readonly Catalogue? _catalogue;

    public ExpertFiles()
    {
    }

    /// <param name="before">An expert that stays the same keeps its stamp.</param>
    /// <param name="changed">These get the stamp of now.</param>
    public ExpertFiles(ExpertFiles before, IEnumerable<ExpertSpec> experts, Catalogue? catalogue, IReadOnlySet<ExpertId> changed)
    {
        _catalogue = catalogue;
        foreach (var spec in experts)
            _known[spec.Id] = before._known.TryGetValue(spec.Id, out var known) && known.Spec == spec && !changed.Contains(spec.Id) ? known : (spec, StampOf(spec).Id);
    }

    public IEnumerable<ExpertId> All => _known.Keys;

    /// <summary>Those whose files have been completed, replaced or removed since.</summary>
    /// <param name="settled">Whether a file of this date counts; null: all do.</param>
    public HashSet<ExpertId> Changed(IEnumerable<ExpertId> experts, Func<DateTimeOffset, bool>? settled = null) =>
        [.. experts.Where(id => _known.TryGetValue(id, out var known) && StampOf(known.Spec) is var now && now.Id != known.Stamp && settled?.Invoke(now.Modified) != false)];

    /// <summary>A router without model files has the stamps from the workers.</summary>
    private FileStamp StampOf(ExpertSpec spec) => _catalogue?.Stamps is { } sent ? new(sent.GetValueOrDefault(spec.Id.Value, ""), default) : FileStamp.Of(spec);
}
