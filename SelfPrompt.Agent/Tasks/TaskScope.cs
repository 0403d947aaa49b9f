using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;

namespace SelfPrompt.Agent.Tasks;

/// <summary>What a task may look at when nobody asked for it by name.</summary>
internal static class TaskScope
{
    /// <summary>One model has no mix to tune. So tasks find it unloaded and send it nothing, except for badly rated prompts.</summary>
    /// <param name="hasTrials">The same holds then: test requests and a second change would distort what a trial measures.</param>
    public static IEnumerable<MeshObservation> PartsFor(TaskKind kind, MeshObservation seen, bool hasTrials = false)
    {
        var main = PoolParts.Of(seen, null);
        if (!hasTrials && main.Experts.Count(expert => expert.State is "ready" or "unloaded") > 1)
            return PoolParts.Of(seen);
        return kind == TaskKind.TestGeneration
            ? [main with { Router = main.Router with { LowConfidence = [] } }]
            : [main with { Scope = new(seen, main.Scope?.Pool ?? new("", IsDefault: true, seen.Settings), []) }];
    }
}
