using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;

namespace Mesh.Inference.Images;

/// <summary>
/// An encoder's recent images, by hash and limit: each is first a file, and then its embeddings.
/// The least recently used go first, and a router sends them again if they are needed.
/// Safe for concurrent use.
/// </summary>
/// <param name="maxBytes">The newest embeddings and the newest entry stay even if they are larger.</param>
internal sealed class ImageCache(long maxBytes)
{
    private const int MaxEntries = 2 * ImageLimits.Count;

    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];   // the most recently used last

    /// <summary>Takes the step's piece if it is the next one. So several sessions can send the same file at once.</summary>
    /// <returns>The first piece that is missing, the file if it is whole and not encoded yet, and what the encoder has made of it.</returns>
    public (int Pieces, byte[]? File, EncodedImage? Image) Receive(ImageStep step)
    {
        lock (_gate)
        {
            var entry = Use(step);
            if (step.Action == ImageAction.Upload && step.Piece == entry.Pieces)
                step.Bytes.CopyTo((entry.File ??= new byte[step.Length]).AsMemory(entry.Pieces++ * ImageStep.PieceBytes));
            Trim();
            return (entry.Pieces, entry.Pieces == step.Pieces ? entry.File : null, entry.Image);
        }
    }

    public void Add(ImageStep step, EncodedImage image)
    {
        lock (_gate)
        {
            var entry = Use(step);
            entry.Image = image;
            if (image.HasEmbeddings)
                (entry.File, entry.Pieces) = (null, step.Pieces);
            Trim();
        }
    }

    public void Remove(ImageStep step)
    {
        lock (_gate)
            _entries.Remove(Use(step));
    }

    public void Clear()
    {
        lock (_gate)
            _entries.Clear();
    }

    /// <summary>The image with the chunk that these tokens begin with; null: its embeddings are not here.</summary>
    public EncodedImage? Find(ReadOnlySpan<int> tokens)
    {
        lock (_gate)
            foreach (var entry in _entries)
                if (entry.Image?.ChunkAt(tokens) is not null)
                    return entry.Image;
        return null;
    }

    private Entry Use(ImageStep step)
    {
        var key = (step.Hash, step.Length, step.MaxTokens);
        var entry = _entries.Find(known => known.Key == key) ?? new(key);
        _entries.Remove(entry);
        _entries.Add(entry);
        return entry;
    }

    private void Trim()
    {
        // Their step is about to come back for them.
        var encoded = _entries.FindLast(entry => entry.Image is { HasEmbeddings: true });
        var bytes = _entries.Sum(entry => entry == encoded ? 0 : entry.Bytes);
        for (var i = 0; i < _entries.Count - 1 && (bytes > maxBytes || _entries.Count > MaxEntries); i++)
            if (_entries[i] != encoded)
            {
                bytes -= _entries[i].Bytes;
                _entries.RemoveAt(i--);
            }
    }

    private sealed class Entry((string Hash, int Length, int MaxTokens) key)
    {
        public (string Hash, int Length, int MaxTokens) Key => key;

        public byte[]? File { get; set; }

        public int Pieces { get; set; }

        public EncodedImage? Image { get; set; }

        public long Bytes => (File?.Length ?? 0) + (Image?.Bytes ?? 0);
    }
}
