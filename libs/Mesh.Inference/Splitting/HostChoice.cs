using Mesh.Contracts.Experts;

namespace Mesh.Inference.Splitting;

/// <summary>Chooses the hosts of a chain. If any so many hosts hold the model, the largest do unless disks are short, so few sets need to be tried.</summary>
internal sealed class HostChoice(StageNeeds needs, IReadOnlyList<StageRoom> rooms)
{
    /// <summary>Bounds the search for better hosts than the largest.</summary>
    private const int MaxTrials = 48;

    /// <summary>Where disks are short, no order of hosts is right. Every set of so many of the largest is tried then.</summary>
    private const int FewHosts = 6;

    private readonly StageRoom? _local = rooms.FirstOrDefault(room => room.IsLocal);

    /// <summary>The largest joined hosts, with and without regard to their disks: a file is shorter than its stage's memory, by how much depends on the context.</summary>
    private readonly StageRoom[][] _largest = [Largest(rooms, Capacity), Largest(rooms, room => room.Bytes)];

    /// <summary>The best first.</summary>
    public static IEnumerable<StageRoom> ByPreference(IEnumerable<StageRoom> rooms) => rooms
        .OrderByDescending(room => (room.Kept.Count > 0, room.IsLocal, room.GpuBytes, room.Speed, room.Bytes)).ThenBy(room => room.Host, StringComparer.Ordinal);

    /// <returns>Null: no number of hosts in this range holds the model.</returns>
    public StageRoom[]? Fewest(int min, int max) =>
        Enumerable.Range(min, Math.Max(0, max - min + 1)).SelectMany(count => Sets([], count)).FirstOrDefault(hosts => LayerCuts.Exist(needs, hosts));

    /// <summary>As many hosts as these, which hold the model, but the preferred ones as far as they do too.</summary>
    public StageRoom[] Preferred(StageRoom[] hosts)
    {
        var (chosen, refused) = (new List<StageRoom>(), new List<StageRoom>());
        foreach (var room in ByPreference(rooms).TakeWhile(_ => chosen.Count < hosts.Length && refused.Count < MaxTrials))
        {
            if (refused.Exists(other => !other.IsLocal && other.Bytes >= room.Bytes && other.DiskBytes >= room.DiskBytes))
                continue;
            var sets = Sets([.. chosen, room], hosts.Length).Where(set => LayerCuts.MayHold(needs, set)).ToList();
            if (sets.Find(set => LayerCuts.Exist(needs, set)) is { } found)
            {
                chosen.Add(room);
                hosts = found;
            }
            else if (sets.Count > 0)
                refused.Add(room);
        }
        return hosts;
    }

    /// <summary>The least budget of one more host with which the model fits. Where that cannot make so many stages, it is for fewer.</summary>
    public long MissingBytes(int minStages)
    {
        long[] budgets = [.. needs.All.Select(need => need.MemoryBytes).Distinct().Order()];
        StageRoom[] few = [.. _largest.SelectMany(hosts => hosts).Append(_local).OfType<StageRoom>().Distinct()];
        var (low, high, stages) = (0, budgets.Length - 1, Math.Min(minStages, Chain.MaxStages));
        while (stages > 1 && !Suffices(budgets[high]))
            stages--;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Suffices(budgets[middle]) ? (low, middle) : (middle + 1, high);
        }
        return budgets[high];

        bool Suffices(long bytes) => new HostChoice(needs, [.. few, new("", bytes, 0, 1)]).Fewest(stages, Chain.MaxStages) is not null;
    }

    private static long Capacity(StageRoom room) => Math.Min(room.Bytes, room.DiskBytes);

    private static StageRoom[] Largest(IReadOnlyList<StageRoom> rooms, Func<StageRoom, long> size) =>
        [.. rooms.Where(room => !room.IsLocal).OrderByDescending(room => (size(room), room.DiskBytes)).ThenBy(room => room.Host, StringComparer.Ordinal).Take(Chain.MaxStages)];

    /// <summary>The chosen hosts, filled up with the largest. The worker can only be last, so it is tried apart.</summary>
    private IEnumerable<StageRoom[]> Sets(StageRoom[] chosen, int count)
    {
        StageRoom[][] starts = _local is null || chosen.Contains(_local) ? [chosen] : [[.. chosen, _local], chosen];
        var areDisksShort = _largest[1].Any(room => room.DiskBytes < Math.Min(needs.WholeDiskBytes, 2d * room.Bytes));
        return starts
            .SelectMany(start => (areDisksShort ? _largest.Concat(Subsets([.. _largest[0].Except(start).Take(FewHosts)], count - start.Length)) : _largest[1..])
                .Select(others => start.Union(others).Take(count).ToArray()))
            .Where(hosts => hosts.Length == count);
    }

    private static IEnumerable<StageRoom[]> Subsets(StageRoom[] hosts, int count) =>
        Enumerable.Range(0, 1 << hosts.Length).Where(bits => int.PopCount(bits) == count).Select(bits => hosts.Where((_, i) => (bits >> i & 1) != 0).ToArray());
}
