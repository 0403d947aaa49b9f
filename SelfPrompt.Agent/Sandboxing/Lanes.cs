using SelfPrompt.Agent.Observing;

namespace SelfPrompt.Agent.Sandboxing;

/// <summary>Works on each expert alone, on disjoint sets of machines at once. The experts of one machine share its cores, so they take turns.</summary>
internal static class Lanes
{
    private const int Most = 3;

    /// <returns>In the order of <paramref name="experts"/>.</returns>
    public static async Task<T[]> EachAsync<T>(IReadOnlyList<string> experts, MeshObservation seen, Func<string, Task<T>> work)
    {
        if (experts.Count == 0)
            return [];
        var known = seen.Experts.ToDictionary(e => e.Id);
        var machines = experts.ToLookup(e => known.GetValueOrDefault(e)?.Machine ?? e);
        var numbers = experts.Select((expert, i) => (expert, i)).ToDictionary(e => e.expert, e => e.i);
        var results = new T[experts.Count];
        // A slow expert is as much work as several fast ones.
        var subsets = Subsets.Partition(
            machines.Select(m => (m.Key, m.Sum(e => known.GetValueOrDefault(e)?.TokensPerSecond is > 0 and double s ? 1 / s : 0))), Most);
        await Task.WhenAll(subsets.Select(async subset =>
        {
            foreach (var expert in subset.SelectMany(machine => machines[machine]))
                results[numbers[expert]] = await work(expert);
        }));
        return results;
    }
}
