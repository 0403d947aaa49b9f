using Mesh.Contracts.Experts;
using Mesh.Pools.Experts;

namespace Mesh.Features.Status;

/// <summary>What people have voted for an expert, in words.</summary>
public static class VoteWords
{
    /// <summary>Null: nothing.</summary>
    public static string? Of(ExpertDirectory experts, ExpertId expert) =>
        string.Join(", ", Parts(experts, expert)) is { Length: > 0 } text ? text : null;

    /// <summary>The names of those that mix the expert's tokens.</summary>
    public static IEnumerable<string> EnsemblesWith(IEnumerable<EnsembleSpec>? ensembles, ExpertId expert) =>
        (ensembles ?? []).Where(one => one.Consensus is null && one.Experts.Contains(expert)).Select(one => one.Name);

    private static IEnumerable<string> Parts(ExpertDirectory experts, ExpertId expert)
    {
        var tuning = experts.SpecOf(expert)?.Tuning is { } own && own.Expert == expert ? own : null;
        if (tuning?.KeepAliveSeconds is { } seconds)
            yield return "keep-alive " + seconds switch
            {
                < 0 => "until memory is short",
                > 0 when seconds % 3600 == 0 => $"{seconds / 3600}h",
                > 0 when seconds % 60 == 0 => $"{seconds / 60}m",
                _ => $"{seconds}s",
            };
        if (tuning?.ContextLength is { } context)
            yield return $"context {context}{(experts.Find(expert)?.Model?.ContextLength is { } has && has != context ? $" (it has {has})" : "")}";
        if (tuning?.CacheType is { } type)
            yield return $"cache type {type}";
        if (tuning?.Machines is { } machines)
            yield return $"on {string.Join(" and ", machines)}";
        foreach (var name in EnsemblesWith(experts.Catalogue?.Ensembles, expert).Except(EnsemblesWith(experts.Ensembles, expert)))
            yield return $"left out of {name}";
    }
}
