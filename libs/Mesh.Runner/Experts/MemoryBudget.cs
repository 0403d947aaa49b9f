using Mesh.Contracts.Experts;
using Mesh.Hub.Progress;
using Mesh.Platform.Catalog;

namespace Mesh.Runner.Experts;

/// <summary>
/// What the experts of this process hold of the machine's budget. It is only a guard: the router decides what is loaded, and counts the other workers too.
/// Weights that several use count once. What is only kept for experts that may come gives way to those that do.
/// </summary>
/// <param name="limit">Bytes; 0: three quarters of what the machine or its container has, and what its GPUs have of their own.</param>
public sealed class MemoryBudget(long limit)
{
    private readonly Lock _gate = new();

    private readonly record struct Claim(long Bytes, Weights? Weights);

    private readonly Dictionary<ExpertId, Claim> _held = [];
    private readonly Dictionary<ExpertId, long> _stages = [];
    private readonly Dictionary<ExpertId, (Claim Claim, Action Drop)> _kept = [];
    private readonly long _main = limit > 0 ? limit : SystemMemory.Here.Bytes / 4 * 3;
    private long _ofGpus;

    public long Bytes => _main + Volatile.Read(ref _ofGpus);

    /// <summary>The most that one expert may plan with. Only weights and a usual cache are sure to lie on a GPU: a long cache may have to move to main memory.</summary>
    /// <param name="weights">Bytes of its files.</param>
    public long BytesFor(ExpertSpec spec, long weights) => _main + (spec.GpuLayers == 0 ? 0 : Math.Min(Volatile.Read(ref _ofGpus), weights + weights / 4));

    /// <summary>Counts in the GPUs, once they are found.</summary>
    public MachineMemory With(Hardware hardware)
    {
        if (limit <= 0)
            Volatile.Write(ref _ofGpus, hardware.Gpus.Where(gpu => !gpu.SharesMemory).Sum(gpu => gpu.BudgetBytes));
        return new(SystemMemory.Here.Id, Bytes, hardware.Gpus.Sum(gpu => gpu.BudgetBytes));
    }

    /// <summary>Bytes that nobody has.</summary>
    public long Unused
    {
        get
        {
            lock (_gate)
                return Math.Max(0, Bytes - Sum(withKept: true));
        }
    }

    /// <summary>What stages of split models hold.</summary>
    public long StageBytes
    {
        get
        {
            lock (_gate)
                return _stages.Values.Sum();
        }
    }

    /// <summary>What whole models hold.</summary>
    public long ModelBytes
    {
        get
        {
            lock (_gate)
                return Sum(withKept: false) - StageBytes;
        }
    }

    /// <summary>For a model that does not fit even alone.</summary>
    public static ExpertRefusedException Exceeded(long needed, long budget) =>
        new($"It needs {Sizes.Of(needed)} of memory, but the memory budget is {Sizes.Of(budget)}. Raise Mesh__Worker__MemoryBudget, or use a smaller model.", isTooLarge: true);

    /// <summary>Sets what <paramref name="expert"/> holds.</summary>
    /// <param name="needed">With its weights.</param>
    /// <returns>Null; or why it does not fit beside the others, and then it holds nothing.</returns>
    public string? Hold(ExpertId expert, long needed, Weights? weights = null)
    {
        lock (_gate)
        {
            _held.Remove(expert);
            var free = Bytes - Sum(withKept: false) + (weights is not null && _held.Values.Any(c => c.Weights == weights) ? weights.Bytes : 0);
            if (needed > free)
                return Shortage(needed, free);
            _held[expert] = new(needed, weights);
            DropKept();
            return null;
        }
    }

    /// <summary>Counts what is kept for an expert that may come; <paramref name="drop"/> frees it when the memory is needed. False: there is no room.</summary>
    public bool TryKeep(ExpertId expert, long needed, Action drop, Weights? weights = null)
    {
        lock (_gate)
        {
            _kept[expert] = (new(needed, weights), drop);
            if (_held.ContainsKey(expert) || Sum(withKept: true) <= Bytes)
                return true;
            _kept.Remove(expert);
            return false;
        }
    }

    public void Free(ExpertId expert)
    {
        lock (_gate)
            _held.Remove(expert);
    }

    /// <summary>What the expert's own stage holds counts as free.</summary>
    /// <param name="evictsModels">So does what whole models hold: the caller unloads them.</param>
    public long FreeForStage(ExpertId expert, bool evictsModels)
    {
        lock (_gate)
            return Math.Max(0, Bytes - (evictsModels ? StageBytes : Sum(withKept: false)) + _stages.GetValueOrDefault(expert));
    }

    /// <summary>Sets what the expert's stage holds. <see cref="Hold"/> and <see cref="Free"/> do not touch that.</summary>
    /// <returns>Null; or why it does not fit, and then nothing has changed.</returns>
    public string? HoldStage(ExpertId expert, long needed, bool evictsModels)
    {
        lock (_gate)
        {
            if (FreeForStage(expert, evictsModels) is var free && needed > free)
                return Shortage(needed, free);
            _stages[expert] = needed;
            DropKept();
            return null;
        }
    }

    public void FreeStage(ExpertId expert)
    {
        lock (_gate)
            _stages.Remove(expert);
    }

    private string Shortage(long needed, long free) =>
        $"It needs {Sizes.Of(needed)} of memory, but only {Sizes.Of(Math.Max(free, 0))} of the memory budget of {Sizes.Of(Bytes)} is free.";

    private void DropKept()
    {
        foreach (var other in _kept.Keys.Where(k => !_held.ContainsKey(k)).ToArray())
            if (Sum(withKept: true) > Bytes && _kept.Remove(other, out var kept))
                kept.Drop();
    }

    /// <summary>What is kept for an expert that is here is part of what it holds.</summary>
    private long Sum(bool withKept)
    {
        var claims = withKept ? _held.Values.Concat(_kept.Where(k => !_held.ContainsKey(k.Key)).Select(k => k.Value.Claim)).ToArray() : [.. _held.Values];
        return StageBytes + claims.Sum(c => c.Bytes) - claims.Where(c => c.Weights is not null).GroupBy(c => c.Weights).Sum(users => (users.Count() - 1) * users.Key!.Bytes);
    }
}

/// <summary>What experts on one file share.</summary>
public sealed record Weights(string File, int GpuLayers, long Bytes)
{
    /// <param name="all">Bytes of all its files, adapters and draft model too.</param>
    public static Weights Of(ExpertSpec spec, long all) => new(spec.ModelPath, spec.GpuLayers,
        all - spec.Adapters.Select(a => a.Path).Concat(spec.DraftModelPath is { } draft ? SplitFile.All(draft) : []).Sum(path => new FileInfo(path).Length));
}

/// <summary>The expert cannot run here; the message says why, to people.</summary>
public sealed class ExpertRefusedException(string message, bool isTooLarge = false) : Exception(message)
{
    /// <inheritdoc cref="ExpertStatus.IsTooLarge"/>
    public bool IsTooLarge => isTooLarge;
}
