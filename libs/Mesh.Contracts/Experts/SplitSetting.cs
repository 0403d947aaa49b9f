using System.Text.Json;

namespace Mesh.Contracts.Experts;

/// <summary>The field <c>split</c> of a catalogue or a registration, which gives <see cref="ExpertSpec.Stages"/>.</summary>
public static class SplitSetting
{
    public static string Rule => $"true, false, or a number of stages from 1 to {Chain.MaxStages}";

    /// <returns>Null: it breaks the <see cref="Rule"/>.</returns>
    public static int? Read(JsonElement given) => given.ValueKind switch
    {
        JsonValueKind.True => 2,
        JsonValueKind.False => 1,
        JsonValueKind.Number when given.TryGetInt32(out var stages) && stages is >= 1 and <= Chain.MaxStages => stages,
        _ => null,
    };

    /// <returns>Why it cannot be split as it asks, as the end of a sentence. Null: nothing in it contradicts that.</returns>
    public static string? ConflictOf(ExpertSpec spec) => spec switch
    {
        { Stages: > 1, Adapters.Count: > 0 } => "a split model cannot have adapters. Remove the adapters or the split.",
        { Stages: > 1, Replicas: > 1 } => "a split model has only one replica. Remove the replicas or the split.",
        _ => null,
    };
}
