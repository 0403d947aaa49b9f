namespace Mesh.Pools.Memory;

/// <summary>Who has to go when a machine's memory is short. It changes nothing.</summary>
internal static class Eviction
{
    /// <summary>
    /// The fewest of the oldest: idle experts before those that answer, further replicas before first ones, each in the order of last use. The request's own
    /// experts come last. Loading one anew frees a cache that earlier requests have grown.
    /// </summary>
    /// <param name="staying">The machine's experts that are loaded and not leaving.</param>
    /// <param name="wanted">The request's experts on that machine.</param>
    /// <param name="budget">Bytes.</param>
    /// <returns>None if it fits once those have left that are leaving. All that would help if it cannot fit.</returns>
    public static List<Resident> Choose(IReadOnlyList<Resident> staying, IReadOnlyList<Resident> wanted, Demand demand, long budget)
    {
        var victims = new List<Resident>();
        foreach (var next in staying.OrderBy(wanted.Contains).ThenBy(Answers).ThenBy(r => (!r.IsSpare, !r.IsFurther))
            .ThenBy(r => Answers(r) ? 0 : r.UnusedSince).ThenBy(r => r.LastTicket))
        {
            if (Fits(victims))
                break;
            if (!wanted.Contains(next) || next.With(demand).Bytes > Footprint.Of(next.Facts!, demand).Bytes)
                victims.Add(next);
        }
        Spare(victims, Fits);
        return victims;

        static bool Answers(Resident resident) => resident.IsHeld || resident.AnswersOtherRouters;

        bool Fits(List<Resident> gone) => budget >= Footprint.Sum(
            staying.Except(wanted).Except(gone).Select(r => r.With(0))
                .Concat(wanted.Select(r => staying.Contains(r) && !gone.Contains(r) ? r.With(demand) : Footprint.Of(r.Facts!, demand))));
    }

    /// <summary>A large one that came late may make the small ones before it needless.</summary>
    public static void Spare(List<Resident> victims, Func<List<Resident>, bool> fits)
    {
        for (var i = victims.Count - 2; i >= 0; i--)
            if (fits([.. victims.Where((_, index) => index != i)]))
                victims.RemoveAt(i);
    }
}
