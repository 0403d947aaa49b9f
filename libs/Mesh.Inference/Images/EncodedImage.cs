using Mesh.Contracts.Images;
using Mesh.Inference.Native;

namespace Mesh.Inference.Images;

/// <param name="Cells">See <see cref="ImageCells"/>.</param>
/// <param name="Embeddings">Cell by cell, on the pinned heap. Empty where the image is only tokenized.</param>
internal sealed record ImageChunk(ChunkShape Shape, int[] Cells, float[] Embeddings);

/// <summary>What an encoder made of an image. It never changes.</summary>
/// <param name="Tokens">The chunks' cells, with the tokens around them.</param>
internal sealed record EncodedImage(int[] Tokens, ImageChunk[] Chunks)
{
    public bool HasEmbeddings => Chunks[0].Embeddings.Length > 0;

    public long Bytes { get; } = sizeof(int) * 2L * Tokens.Length + Chunks.Sum(chunk => sizeof(float) * (long)chunk.Embeddings.Length);

    /// <param name="key">Names the projector and the file.</param>
    /// <param name="embeddingsOf">Is called for each chunk that has cells, in their order.</param>
    public static EncodedImage Of(string key, IEnumerable<ChunkShape> shapes, Func<ChunkShape, float[]> embeddingsOf)
    {
        var (tokens, chunks) = (new List<int>(), new List<ImageChunk>());
        foreach (var shape in shapes)
        {
            tokens.AddRange(shape.Tokens);
            if (shape.Cells == 0)
                continue;
            var positions = shape.Columns == 0 ? shape.Cells : Math.Max(shape.Columns, shape.Cells / shape.Columns);
            chunks.Add(new(shape, ImageCells.Of($"{key} {chunks.Count}", shape.Cells, positions), embeddingsOf(shape)));
            tokens.AddRange(chunks[^1].Cells);
        }
        return new([.. tokens], [.. chunks]);
    }

    /// <summary>The chunk that these tokens begin with; null: none of this image, or it has no embeddings.</summary>
    public ImageChunk? ChunkAt(ReadOnlySpan<int> tokens)
    {
        foreach (var chunk in Chunks)
            if (chunk.Embeddings.Length > 0 && tokens.StartsWith(chunk.Cells))
                return chunk;
        return null;
    }
}
