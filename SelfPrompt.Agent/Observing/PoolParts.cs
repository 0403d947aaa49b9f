namespace SelfPrompt.Agent.Observing;

/// <summary>Cuts an observation into parts that each look like a mesh of one pool, so that no task has to know of others.</summary>
internal static class PoolParts
{
    /// <summary>The pools share one run's budget.</summary>
    private const int MostOthers = 3;

    /// <summary>The default pool, then the busiest others that have traffic and loaded experts to choose between.</summary>
    public static IEnumerable<MeshObservation> Of(MeshObservation seen) => (seen.Pools ?? []).Where(pool => !pool.IsDefault).Select(pool => Cut(seen, pool))
        .Where(part => part.Scope!.Experts!.Count > 1 && Asked(part) > 0).OrderByDescending(Asked).Take(MostOthers).Prepend(Of(seen, null));

    /// <param name="family">Null: the default pool.</param>
    public static MeshObservation Of(MeshObservation seen, string? family) =>
        seen.Pools?.FirstOrDefault(pool => family is null ? pool.IsDefault : pool.Family == family) is { } known ? Cut(seen, known)
        : family is null ? seen
        : Cut(seen, new(family, IsDefault: false, seen.Settings));

    private static long Asked(MeshObservation part) => part.Router.Experts.Sum(use => use.Asked);

    private static MeshObservation Cut(MeshObservation seen, SeenPool pool)
    {
        SeenExpert[] experts = [.. seen.Experts.Where(expert => IsHere(expert.Pool))];
        var isWhole = pool.IsDefault && experts.All(expert => expert is { State: not "unloaded", HasNoVote: false });
        // Trials go by perplexity, which earns no vote. So they leave out the experts that have none, even if those are loaded.
        experts = Array.FindAll(experts, expert => !(pool.IsDefault && expert.HasNoVote));
        return seen with
        {
            Scope = new(seen, pool, isWhole ? null : [.. experts.Where(expert => expert.State == "ready").Select(expert => expert.Id)]),
            Configuration = seen.Configuration.For(pool.Family, pool.IsDefault),
            Settings = pool.Settings,
            GateReader = pool.GateReader,
            Experts = experts,
            // Callers belong to no pool, so they are looked at once.
            Router = seen.Router with
            {
                Experts = [.. seen.Router.Experts.Where(use => IsHere(use.Pool))],
                LowConfidence = [.. seen.Router.LowConfidence.Where(answer => IsHere(answer.Pool))],
                Security = pool.IsDefault ? seen.Router.Security : [],
                Keys = pool.IsDefault ? seen.Router.Keys : [],
            },
        };

        bool IsHere(string? family) => family is null ? pool.IsDefault : family == pool.Family;
    }
}
