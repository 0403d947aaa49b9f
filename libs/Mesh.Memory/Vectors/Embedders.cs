namespace Mesh.Memory.Vectors;

/// <summary>Chooses the embedding model. Models may come, change and go at any time. Safe for concurrent use.</summary>
/// <param name="models">Gives those that may read memories, the best first.</param>
public sealed class Embedders(Func<IEnumerable<VectorModel>> models, TimeProvider time)
{
    private const int MaxKnown = 8;

    /// <summary>For each step of a search. After it the letters decide alone.</summary>
    internal static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The most recently used is last.</summary>
    private readonly List<Embedder> _known = [];

    /// <summary>The first that works and has passed its calibration.</summary>
    internal async Task<(Embedder Embedder, Calibration Calibration)?> ChooseAsync(CancellationToken cancellationToken)
    {
        try
        {
            foreach (var embedder in models().Select(Of))
                if (await embedder.CalibrateAsync().WaitAsync(Embedder.CalibrationWait, time, cancellationToken) is { IsUseful: true } calibration)
                    return (embedder, calibration);
        }
        catch (TimeoutException)
        {
            // The answer must not wait any longer.
        }
        return null;
    }

    private Embedder Of(VectorModel model)
    {
        lock (_known)
        {
            var embedder = _known.Find(known => known.Identity == model.Identity) ?? new(model, time);
            if (!_known.Remove(embedder) && _known.Count == MaxKnown)
                _known.RemoveAt(0);
            _known.Add(embedder);
            return embedder;
        }
    }
}
