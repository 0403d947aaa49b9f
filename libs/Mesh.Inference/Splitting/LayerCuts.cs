namespace Mesh.Inference.Splitting;

/// <summary>Divides the layers among given hosts. Each gets a stage.</summary>
internal static class LayerCuts
{
    /// <summary>So fast is a GPU taken to be, in times the fastest CPU, that its memory fills first.</summary>
    private const double GpuSpeed = 1000;

    /// <summary>For so many hosts every order is tried.</summary>
    private const int FewHosts = 4;

    public static bool Exist(StageNeeds needs, StageRoom[] hosts) => MayHold(needs, hosts) && Orders(hosts).Any(order => Cut(needs, order) is not null);

    public static bool MayHold(StageNeeds needs, StageRoom[] hosts) => hosts.Sum(host => (double)host.Bytes) >= needs.WholeBytes;

    /// <summary>For hosts whose cuts <see cref="Exist"/>.</summary>
    public static IReadOnlyList<PlannedStage> Best(StageNeeds needs, StageRoom[] hosts)
    {
        // Of equally good orders, that of the kept stages moves the fewest tensors. Single precision hides the rounding of the sums.
        StageRoom[] asKept = [.. hosts.OrderBy(host => host.IsLocal).ThenBy(host => host.Kept is [var kept, ..] ? kept.First + kept.End : needs.Layers)];
        var stages = new List<PlannedStage>();
        for (var step = Orders(hosts).Prepend(asKept).Select(order => Cut(needs, order)).OfType<Step>().MinBy(last => (float)last.Cost); step is not null; step = step.Before)
            stages.Insert(0, step.Need.In(step.Host));
        return stages;
    }

    /// <summary>The order matters most for the last host, which has the head, and for the first, which keeps the token table.</summary>
    private static IEnumerable<StageRoom[]> Orders(StageRoom[] hosts)
    {
        if (hosts.Length == 1)
            return [hosts];
        StageRoom[] sorted = [.. hosts.OrderByDescending(host => host.DiskBytes).ThenByDescending(host => host.Bytes)];
        var hasLocal = hosts.Any(host => host.IsLocal);
        return sorted.Index().Reverse().Where(last => last.Item.IsLocal == hasLocal).SelectMany(last =>
        {
            StageRoom[] others = [.. sorted[..last.Index], .. sorted[(last.Index + 1)..]];
            return (hosts.Length <= FewHosts ? Orders(others) : [others]).Select(StageRoom[] (order) => [.. order, last.Item]);
        });
    }

    /// <returns>The last stage of the cheapest chain in this order; null: there is none.</returns>
    private static Step? Cut(StageNeeds needs, StageRoom[] order)
    {
        var (ends, gpuSpeed) = (new Step?[needs.Layers + 1], GpuSpeed * order.Max(host => host.Speed));
        foreach (var (index, host) in order.Index())
        {
            var next = new Step?[ends.Length];
            for (var first = needs.Layers - 1; first >= 0; first--)
                foreach (var need in ends[first] is not null || (index, first) == (0, 0) ? needs.From(first) : [])
                {
                    if (need.MemoryBytes > host.Bytes)
                        break;
                    var cost = (ends[first]?.Cost ?? 0) + Cost(need, host, gpuSpeed);
                    if (needs.Fits(need, host) && !(next[need.Layers.End]?.Cost <= cost))
                        next[need.Layers.End] = new(ends[first], host, need, cost);
                }
            ends = next;
        }
        return ends[^1];
    }

    /// <summary>The sum of these squares is least where all hosts take the same time for a token.</summary>
    private static double Cost(StageNeed need, StageRoom host, double gpuSpeed)
    {
        var onGpu = need.Work * Math.Clamp((double)host.GpuBytes / need.MemoryBytes, 0, 1);
        return (need.Work - onGpu) * (need.Work - onGpu) / host.Speed + onGpu * onGpu / gpuSpeed;
    }

    /// <param name="Cost">Of the chain up to here.</param>
    private sealed record Step(Step? Before, StageRoom Host, StageNeed Need, double Cost);
}
