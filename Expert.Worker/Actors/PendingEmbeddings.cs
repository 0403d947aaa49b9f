using System.Security.Cryptography;
using Expert.Worker.Experts;

namespace Expert.Worker.Actors;

/// <summary>
/// Embeddings in turns that stay short: what a turn does not finish goes on without it, and the same texts asked again fetch it. Used by one turn at a time.
/// </summary>
internal sealed class PendingEmbeddings(TimeSpan turn, TimeProvider time)
{
    private const int MostPending = 16;
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(1);
    private readonly Dictionary<string, (Task<byte[]> Vectors, long StartedAt)> _pending = [];

    /// <summary>The vectors; empty while they are not done, or the expert loads.</summary>
    /// <exception cref="ArgumentException">The texts are malformed or beyond the bounds.</exception>
    /// <exception cref="InvalidOperationException">The expert is refused or unloaded, or too much is pending.</exception>
    public async Task<byte[]> RunAsync(HostedExpert expert, byte[] texts)
    {
        await expert.SettleAsync(turn);
        if (!expert.Loading.IsCompleted)
            return [];
        foreach (var stale in _pending.Where(p => p.Value.Vectors.IsCompleted && time.GetElapsedTime(p.Value.StartedAt) > Kept).Select(p => p.Key).ToArray())
            _pending.Remove(stale);
        var key = Convert.ToHexString(SHA256.HashData(texts));
        if (!_pending.TryGetValue(key, out var work))
        {
            if (_pending.Count == MostPending)
                throw new InvalidOperationException("Too many texts are waiting to be embedded.");
            _pending[key] = work = (expert.EmbedAsync(texts), time.GetTimestamp());
        }
        try
        {
            var vectors = await work.Vectors.WaitAsync(turn, time);
            _pending.Remove(key);
            return vectors;
        }
        catch (TimeoutException)
        {
            return [];
        }
        catch
        {
            _pending.Remove(key);
            throw;
        }
    }
}
