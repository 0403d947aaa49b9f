using Mesh.Contracts.Experts;
using Mesh.Pools.Queueing;

namespace Mesh.Pools;

/// <summary>Embeds a request's texts in pieces, between which it can be paused.</summary>
internal static class EmbeddingTurns
{
    /// <summary>A worker embeds one text at a time. So the running requests share the size of one batch, and the next pause is never far.</summary>
    public static async Task<IReadOnlyList<float[]>> RunAsync(
        IReadOnlyList<int[]> texts, GenerationQueue queue, QueueSlot slot, Func<List<int[]>, Task<IReadOnlyList<float[]>>> embed,
        CancellationToken cancellationToken)
    {
        var vectors = new List<float[]>(texts.Count);
        for (var next = 0; next < texts.Count;)
        {
            if (next > 0 && slot.IsDue())
                await slot.PauseAsync(cancellationToken);
            var (piece, tokens, sharers) = (new List<int[]>(), 0, Math.Max(1, queue.Running));
            do
            {
                piece.Add(texts[next]);
                tokens += texts[next++].Length;
            }
            while (next < texts.Count && piece.Count < EmbeddingCodec.MostTexts / sharers
                && tokens + texts[next].Length <= EmbeddingCodec.MostTokens / sharers);
            slot.Charge(tokens);
            vectors.AddRange(await embed(piece));
        }
        return vectors;
    }
}
