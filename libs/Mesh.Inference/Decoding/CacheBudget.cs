using Mesh.Inference.Loading;
using Mesh.Inference.PromptCache;

namespace Mesh.Inference.Decoding;

/// <summary>
/// How a lane's memory is divided. The KV cache comes first. What it leaves is for checkpoints, and then for the conversations that are kept beside it.
/// All sizes are in bytes, for a context of so many cells and sequences.
/// </summary>
internal sealed class CacheBudget(ModelPlan plan, InferenceOptions options)
{
    /// <summary>Two conversations need about eight checkpoints. Small ones may be more, up to a multiple of the cache's budget.</summary>
    private const int FewCheckpoints = 8, CheckpointShare = 4;

    public bool Fits(int cells, int sequences) => Spare(cells, sequences) >= 0;

    /// <summary>About what a conversation of so many tokens takes in the store.</summary>
    public long SavedBytes(int tokens) => tokens * plan.CellBytes + plan.StateBytes;

    /// <summary>What the KV cache leaves; below 0 where it is too large itself.</summary>
    public long Spare(int cells, int sequences) =>
        plan.MaxCacheBytes / plan.Lanes - plan.CacheBytes(cells, sequences) - plan.RollbackBytes(sequences)
        // The plan has the masks of the first sequences, and each further window widens them.
        - Math.Max(0, plan.MaskBytes(cells, sequences) - plan.MaskBytes(plan.CellsPerLane, plan.FirstSequences));

    /// <summary>Where memory is short they take half of it, but not less than a retry and an edit need.</summary>
    public long ForCheckpoints(int cells, int sequences)
    {
        var spare = Spare(cells, sequences);
        var checkpoint = plan.StateBytes + plan.StateBytes / 64 + sizeof(int) * (long)cells;
        return Math.Min(Math.Max(FewCheckpoints * checkpoint, CheckpointShare * options.CacheBytes / plan.Lanes), Math.Max(spare / 2, Math.Min(spare, 2 * checkpoint)));
    }

    /// <summary>With spare memory it is enough for two conversations that fill the cells, because an agent asks other things between two turns.</summary>
    public StoreRoom ForStore(int cells, int sequences) => new(
        ForCheckpoints(cells, sequences), options.CacheBytes / plan.Lanes + 2 * (cells * plan.CellBytes + plan.StateBytes),
        Spare(cells, sequences));
}
