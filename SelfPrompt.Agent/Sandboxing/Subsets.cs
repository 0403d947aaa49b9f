namespace SelfPrompt.Agent.Sandboxing;

/// <summary>Parts the machines of a mesh among tasks that run at the same time.</summary>
internal static class Subsets
{
    /// <summary>
    /// At most <paramref name="most"/> subsets, none of them empty, no machine in two: heaviest first, each to the subset with the least capacity so far (LPT; Graham 1969), so that no subset
    /// has more than 4/3 of what an even partition would give.
    /// </summary>
    /// <param name="machines">Each with its capacity, in any one unit; a capacity that is no number counts as none.</param>
    public static IReadOnlyList<IReadOnlyList<string>> Partition(IEnumerable<(string Machine, double Capacity)> machines, int most)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(most, 1);
        var sorted = machines.DistinctBy(e => e.Machine)
            .Select(e => (e.Machine, Capacity: double.IsFinite(e.Capacity) && e.Capacity > 0 ? e.Capacity : 0))
            .OrderByDescending(e => e.Capacity).ThenBy(e => e.Machine, StringComparer.Ordinal).ToArray();
        var subsets = Enumerable.Range(0, Math.Min(most, sorted.Length)).Select(_ => (Machines: new List<string>(), Sum: new double[1])).ToArray();
        foreach (var (machine, capacity) in sorted)
        {
            // Of equals the smaller one: machines without a known capacity are spread too.
            var least = subsets.MinBy(s => (s.Sum[0], s.Machines.Count));
            least.Machines.Add(machine);
            least.Sum[0] += capacity;
        }
        return [.. subsets.Select(s => s.Machines)];
    }
}
