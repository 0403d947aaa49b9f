using Mesh.Contracts.Experts;

namespace Mesh.Pools.Memory;

/// <summary>The memory of one expert.</summary>
/// <param name="Bytes">With its weights.</param>
/// <param name="Worker">Experts share their weights only within a worker.</param>
internal readonly record struct Footprint(long Bytes, string? Worker, WeightsFile? Weights)
{
    /// <summary>What it takes where another expert has its weights already.</summary>
    public long BytesBesideWeights => Bytes - Math.Min(Weights?.Bytes ?? 0, Bytes);

    /// <param name="status">With a card.</param>
    public static Footprint Of(ExpertStatus status, Demand demand)
    {
        var card = status.Model!;
        var cache = Math.Max(0, Math.Min(demand.Tokens, card.ContextLength) - card.ReservedTokens) * card.BytesPerToken;
        return new(card.MemoryBytes + cache + (demand.HasImages ? card.Projector?.MemoryBytes ?? 0 : 0), status.Worker, SharedOf(card));
    }

    /// <summary>The weights that it can share. A stage is loaded from a file of its own.</summary>
    public static WeightsFile? SharedOf(ModelCard? card) => card is { IsSplit: false } ? card.Weights : null;

    /// <summary>What they take together. Shared weights count once.</summary>
    public static long Sum(IEnumerable<Footprint> experts)
    {
        var (sum, seen) = (0L, new HashSet<(string?, string)>());
        foreach (var expert in experts)
            sum += expert.Weights is { } weights && !seen.Add((expert.Worker, weights.Id)) ? expert.BytesBesideWeights : expert.Bytes;
        return sum;
    }
}
