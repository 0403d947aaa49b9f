using Mesh.Contracts.Experts;

namespace Mesh.Inference.Splitting;

/// <summary>What one host has for a stage.</summary>
/// <param name="Bytes">Of its memory budget, with <paramref name="GpuBytes"/>.</param>
/// <param name="Speed">Of its CPU, relative to the other hosts'; above 0.</param>
public sealed record StageRoom(string Host, long Bytes, long GpuBytes, double Speed)
{
    /// <summary>The worker itself: it costs no round trip, and gets the last layers if it gets any.</summary>
    public bool IsLocal { get; init; }

    /// <summary>The longest file that it can keep.</summary>
    public long DiskBytes { get; init; } = long.MaxValue;

    /// <summary>Stages whose files it has already, the one in use first.</summary>
    public IReadOnlyList<LayerRange> Kept { get; init; } = [];
}

/// <param name="MemoryBytes">The stage's budget, at most <see cref="StageRoom.Bytes"/>.</param>
public sealed record PlannedStage(StageRoom Room, LayerRange Layers, long MemoryBytes);

/// <summary>Which layers go to which host.</summary>
/// <param name="Stages">In the order of their layers. Empty: the hosts cannot hold the model.</param>
/// <param name="ContextLength">Tokens that every stage has room for.</param>
/// <param name="MissingBytes">Without stages: the least budget with which one more host would make it fit. Above 0 then.</param>
public sealed record SplitPlan(IReadOnlyList<PlannedStage> Stages, int ContextLength, long MissingBytes)
{
    /// <param name="minTokens">The shortest context that will do.</param>
    /// <param name="maxTokens">The longest that is of use.</param>
    public static SplitPlan Make(SplitModel model, IReadOnlyList<StageRoom> rooms, int minStages, int minTokens, int maxTokens, InferenceOptions options) =>
        throw new NotImplementedException();
}
