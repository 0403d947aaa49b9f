namespace Mesh.Memory.Vectors;

/// <summary>The vectors that one search has collected.</summary>
internal sealed class Meanings(Embedder embedder, Calibration calibration, string owner)
{
    private readonly Dictionary<string, Embedding> _vectors = [];

    public Calibration Calibration => calibration;

    public Embedding this[string text]
    {
        get => _vectors[text];
        set => _vectors[text] = value;
    }

    /// <returns>False if the model has failed.</returns>
    public async Task<bool> AddAsync(IEnumerable<string> texts, CancellationToken cancellationToken)
    {
        var missing = new List<string>();
        foreach (var text in texts.Except(_vectors.Keys))
            if (embedder.Recent.Find(owner, text) is { } known)
                _vectors[text] = known;
            else
                missing.Add(text);
        if (missing.Count == 0)
            return true;
        if (await embedder.EmbedAsync(missing, Embedders.SearchTimeout, cancellationToken) is not { } vectors)
            return false;
        foreach (var (text, vector) in missing.Zip(vectors))
            embedder.Recent.Add(owner, text, _vectors[text] = vector);
        return true;
    }
}
