using Mesh.Contracts.Experts;

namespace Mesh.Pools.Memory;

/// <summary>Adds up what experts need of each budget, one expert at a time. Experts whose memory is not known need nothing.</summary>
public sealed class Packing
{
    private readonly Dictionary<string, List<Total>> _machines = [];
    private readonly HashSet<(Total, string? Worker, string Weights)> _counted = [];
    private readonly List<Total> _used = [];
    private readonly Demand _demand;

    /// <param name="experts">All that may be added.</param>
    private Packing(IReadOnlyList<ExpertStatus> experts, Demand demand)
    {
        _demand = demand;
        foreach (var expert in experts)
        {
            if (expert is not { Model: not null, Memory: { } budget })
                continue;
            if (!_machines.TryGetValue(budget.Machine, out var totals))
                _machines[budget.Machine] = totals = [];
            if (!totals.Exists(total => total.Budget == budget))
                totals.Add(new(budget));
        }
    }

    /// <summary>The first budget of an added expert that is exceeded.</summary>
    private (long Needed, long Budget)? Exceeded =>
        _used.Find(total => total.Bytes > total.Budget.BudgetBytes) is { } over ? (over.Bytes, over.Budget.BudgetBytes) : null;

    /// <summary>Those of the experts, from the first on, that their machines can hold at the same time.</summary>
    public static IReadOnlyList<ExpertStatus> Fitting(IReadOnlyList<ExpertStatus> experts, Demand demand)
    {
        var (packing, fitting) = (new Packing(experts, demand), new List<ExpertStatus>(experts.Count));
        foreach (var expert in experts)
            if (packing.Fits(expert))
            {
                packing.Add(expert);
                fitting.Add(expert);
            }
            else if (fitting.Count == 0)
                return [expert];
        return fitting.Count == experts.Count ? experts : fitting;
    }

    /// <summary>Bytes that the experts need of a machine that cannot hold them at the same time, and its budget. Null: all fit.</summary>
    public static (long Needed, long Budget)? Shortage(IReadOnlyList<ExpertStatus> experts, Demand demand)
    {
        var packing = new Packing(experts, demand);
        foreach (var expert in experts)
            packing.Add(expert);
        return packing.Exceeded;
    }

    private bool Fits(ExpertStatus expert) =>
        TotalsOver(expert).All(total => (!total.IsUsed && total.Budget != expert.Memory) || total.Bytes + BytesOf(expert, total) <= total.Budget.BudgetBytes);

    private void Add(ExpertStatus expert)
    {
        foreach (var total in TotalsOver(expert))
        {
            total.Bytes += BytesOf(expert, total);
            if (Footprint.SharedOf(expert.Model) is { } weights)
                _counted.Add((total, expert.Worker, weights.Id));
            if (total.IsUsed || total.Budget != expert.Memory)
                continue;
            total.IsUsed = true;
            _used.Add(total);
        }
    }

    private IEnumerable<Total> TotalsOver(ExpertStatus expert) =>
        expert is { Model: not null, Memory: { } own } ? _machines[own.Machine].Where(total => total.Budget.Covers(own)) : [];

    private long BytesOf(ExpertStatus expert, Total total) =>
        Footprint.Of(expert, _demand) is var own && own.Weights is { } weights && _counted.Contains((total, own.Worker, weights.Id)) ? own.BytesBesideWeights : own.Bytes;

    private sealed class Total(MachineMemory budget)
    {
        public MachineMemory Budget => budget;

        public long Bytes { get; set; }

        /// <summary>An expert with this very budget was added. Until then it limits nobody.</summary>
        public bool IsUsed { get; set; }
    }
}
