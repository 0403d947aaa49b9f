using Mesh.Contracts.Experts;
using Mesh.Platform.Catalog;

namespace Expert.Worker.Experts;

/// <summary>
/// Who holds how many of the bytes that the experts of this process may take together. Weights that several use count once. What is only kept for experts that may come gives way to those that do.
/// </summary>
/// <param name="limit">Bytes; 0 takes <see cref="Default"/>.</param>
internal sealed class MemoryBudget(long limit)
{
    private readonly long _bytes = limit > 0 ? limit : Default;
    private readonly Lock _gate = new();

    private readonly record struct Claim(long Bytes, Weights? Weights);

    private readonly Dictionary<ExpertId, Claim> _held = [];
    private readonly Dictionary<ExpertId, (Claim Claim, Action Drop)> _kept = [];

    /// <summary>What a process may take when nothing is said: three quarters of what the machine or its container allows.</summary>
    public static long Default => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4 * 3;

    /// <summary>Bytes that nobody has.</summary>
    public long Unused
    {
        get
        {
            lock (_gate)
                return Math.Max(0, _bytes - Sum(withKept: true));
        }
    }

    /// <summary>Sets what <paramref name="expert"/> holds, before loading an estimate and then the real number.</summary>
    /// <param name="needed">With its weights.</param>
    /// <exception cref="ExpertRefusedException">It does not fit beside the others; it then holds nothing.</exception>
    /// <returns>What it may take at most.</returns>
    public long Hold(ExpertId expert, long needed, Weights? weights = null)
    {
        lock (_gate)
        {
            _held.Remove(expert);
            var free = _bytes - Sum(withKept: false) + (weights is not null && _held.Values.Any(c => c.Weights == weights) ? weights.Bytes : 0);
            if (needed > free)
                throw new ExpertRefusedException($"It needs {Mebibytes(needed)}; {Mebibytes(Math.Max(free, 0))} of the worker's memory budget of {Mebibytes(_bytes)} are free.");
            _held[expert] = new(needed, weights);
            foreach (var other in _kept.Keys.Where(k => !_held.ContainsKey(k)).ToArray())
                if (Sum(withKept: true) > _bytes && _kept.Remove(other, out var kept))
                    kept.Drop();
            return free;
        }
    }

    /// <summary>Counts what is kept for an expert that may come; <paramref name="drop"/> frees it when the memory is needed. False: there is no room.</summary>
    public bool TryKeep(ExpertId expert, long needed, Action drop, Weights? weights = null)
    {
        lock (_gate)
        {
            _kept[expert] = (new(needed, weights), drop);
            if (_held.ContainsKey(expert) || Sum(withKept: true) <= _bytes)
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

    /// <summary>What is kept for an expert that is here is part of what it holds.</summary>
    private long Sum(bool withKept)
    {
        var claims = withKept ? _held.Values.Concat(_kept.Where(k => !_held.ContainsKey(k.Key)).Select(k => k.Value.Claim)).ToArray() : [.. _held.Values];
        return claims.Sum(c => c.Bytes) - claims.Where(c => c.Weights is not null).GroupBy(c => c.Weights).Sum(users => (users.Count() - 1) * users.Key!.Bytes);
    }

    private static string Mebibytes(long value) => $"{value / 1048576.0:0.0} MiB";
}

/// <summary>What experts on one file share.</summary>
internal sealed record Weights(string File, int GpuLayers, long Bytes)
{
    /// <param name="all">Bytes of all its files, adapters and draft model too.</param>
    public static Weights Of(ExpertSpec spec, long all) => new(spec.ModelPath, spec.GpuLayers,
        all - spec.Adapters.Select(a => a.Path).Concat(spec.DraftModelPath is { } draft ? SplitFile.All(draft) : []).Sum(path => new FileInfo(path).Length));
}

/// <summary>The expert cannot run here; the message says why, to people.</summary>
public sealed class ExpertRefusedException(string message) : Exception(message);
