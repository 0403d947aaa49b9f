using Mesh.Contracts.Experts;
using Mesh.Inference.Loading;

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
    /// <param name="maxTokens">The longest that is of use. Both are cut to what the model and the options allow.</param>
    public static SplitPlan Make(SplitModel model, IReadOnlyList<StageRoom> rooms, int minStages, int minTokens, int maxTokens, InferenceOptions options)
    {
        maxTokens = Math.Clamp(maxTokens, 1, model.MaxTokens(options));
        (minTokens, minStages) = (Math.Clamp(minTokens, 1, maxTokens), Math.Max(minStages, 1));
        var sizes = model.SizesWith(options);
        var needs = new StageNeeds(sizes, minTokens);
        var choice = new HostChoice(needs, rooms);
        if (choice.Fewest(minStages, Chain.MaxStages) is not { } hosts)
            return KeptStages.Find(needs, rooms, minStages, Chain.MaxStages) is { } kept ? Finish(sizes, kept, minTokens, maxTokens) : new([], 0, choice.MissingBytes(minStages));
        // Only the usual context is worth one more host.
        for (var (tokens, more) = (Math.Min(ContextPlan.Usual, maxTokens), 1); tokens > minTokens; (tokens, more) = (tokens / 2, 0))
        {
            var longer = new StageNeeds(sizes, tokens);
            if (new HostChoice(longer, rooms).Fewest(hosts.Length, Math.Min(hosts.Length + more, Chain.MaxStages)) is not { } enough)
                continue;
            (needs, hosts) = (longer, enough);
            break;
        }
        // One host that holds all layers is worth sending them again.
        var stages = (hosts.Length > 1 ? KeptStages.Find(needs, rooms, minStages, hosts.Length) : null)
            ?? LayerCuts.Best(needs, new HostChoice(needs, rooms).Preferred(hosts));
        return Finish(sizes, stages, needs.Tokens, maxTokens);
    }

    /// <summary>Lengthens the context as far as all stages have room, and sets their budgets.</summary>
    private static SplitPlan Finish(StageSizes sizes, IReadOnlyList<PlannedStage> stages, int minTokens, int maxTokens)
    {
        const int Step = 1024;
        var tokens = maxTokens;
        while (tokens > minTokens && stages.Any(stage => sizes.WithCheckpoints(stage.Layers, tokens) > stage.Room.Bytes))
            tokens = Math.Max(minTokens, (tokens - 1) / Step * Step);
        return new([.. stages.Select(stage => stage with { MemoryBytes = Math.Min(stage.Room.Bytes, sizes.WithSessions(stage.Layers, tokens)) })], tokens, 0);
    }
}
