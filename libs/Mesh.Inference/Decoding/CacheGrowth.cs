using Mesh.Inference.Loading;
using Mesh.Inference.Offloading;
using Microsoft.Extensions.Logging;

namespace Mesh.Inference.Decoding;

/// <summary>
/// How large a lane's KV cache is and may become, and whether it lies on the GPU. A cache that outgrows the GPU moves to main memory, so that a long conversation gets slower
/// instead of being refused. For one thread.
/// </summary>
/// <param name="gpu">Null where the model has no layers on a GPU.</param>
internal sealed partial class CacheGrowth(ModelPlan plan, CacheBudget budget, GpuCache? gpu, BatchGrowth batch, ILogger logger)
{
    private const int CellStep = 1024;
    private bool _isLargest, _lackedSequences, _hasLeftGpu;

    /// <summary>A cache of so many bytes could not be made on the GPU, although there seemed to be room.</summary>
    private long _failedOnGpu = long.MaxValue;

    public BatchGrowth Batch => batch;

    public int Cells { get; private set; } = plan.FirstCells;

    /// <summary>Sequences that it has room for; numbers below are theirs.</summary>
    public int Sequences { get; private set; } = plan.FirstSequences;

    /// <summary>What it has grown by, with the states of its sequences and the masks of a batch. May be read by any thread.</summary>
    public long GrownBytes => BytesOf(Cells, Sequences) - BytesOf(plan.FirstCells, plan.FirstSequences) + batch.Bytes(Cells, Sequences);

    /// <summary>Where the next cache is made.</summary>
    public bool IsOnGpu => gpu is not null && !_hasLeftGpu;

    /// <summary>May be read by any thread.</summary>
    public bool HasLeftGpu => Volatile.Read(ref _hasLeftGpu);

    /// <summary>Is called when <see cref="HasLeftGpu"/> has changed.</summary>
    public Action? OnMoved { get; set; }

    /// <summary>The cells that it would grow to for so many tokens; those that it has where it cannot or need not grow.</summary>
    public int CellsFor(int tokens)
    {
        if (plan.IsExact || _isLargest || tokens <= Cells)
            return Cells;
        var (needed, cells) = (Rounded(tokens), Rounded(Math.Max(tokens, Cells + Cells / (Cells < ContextPlan.Usual ? 2 : 4))));
        while (cells > Cells && !budget.Fits(cells, Sequences))
            cells -= CellStep;
        return cells > needed && IsOnGpu && !TryHold(cells, Sequences) ? needed : Math.Max(cells, Cells);
    }

    /// <summary>The sequences that it would grow to; those that it has where it cannot grow.</summary>
    public int MoreSequences()
    {
        var sequences = _isLargest ? Sequences : Math.Min(2 * Sequences, plan.Sequences);
        if (plan.IsExact)
            return sequences;
        for (; sequences > Sequences && !budget.Fits(Cells, sequences); sequences--)
            _lackedSequences = true;
        while (sequences > Sequences + 1 && IsOnGpu && !TryHold(Cells, sequences))
            sequences--;
        return sequences;
    }

    /// <summary>Whether it can have this size without leaving the GPU.</summary>
    public bool CanGrowInPlace(int cells, int sequences) =>
        !_isLargest && budget.Fits(cells, sequences) && (!IsOnGpu || TryHold(cells, sequences));

    /// <summary>Whether a conversation of so many tokens would do better in a new cache. Earlier ones gave this cache its size and place.</summary>
    public bool IsInTheWayOf(int tokens)
    {
        if (plan.IsExact)
            return false;
        var cells = Rounded(tokens);
        return (_hasLeftGpu && FitsGpu(cells)) || (Sequences > plan.FirstSequences && !budget.Fits(Rounded(2 * tokens), Sequences)) || (_lackedSequences && 2 * cells <= Cells);
    }

    /// <summary>Before a cache of this size is made. Where the GPU has no room for it, it goes to main memory.</summary>
    public void Claim(int cells, int sequences)
    {
        if (IsOnGpu && !TryHold(cells, sequences))
            LeaveGpu(cells);
        batch.Claim(IsOnGpu ? gpu : null, cells, sequences);
        ClaimForMainMemory(cells, sequences);
    }

    /// <summary>As <see cref="Claim"/>, for a cache that begins again with room for so many tokens. It returns to the GPU if they fit there.</summary>
    public (int Cells, int Sequences) ClaimFirst(int tokens)
    {
        var (cells, sequences) = (Rounded(tokens), plan.FirstSequences);
        (_isLargest, _lackedSequences) = (false, false);
        batch.Reset();
        if (_hasLeftGpu && FitsGpu(cells))
        {
            _hasLeftGpu = false;
            LogBackOnGpu(logger);
            OnMoved?.Invoke();
        }
        Claim(cells, sequences);
        return (cells, sequences);
    }

    public void OnMade(int cells, int sequences)
    {
        (Cells, Sequences) = (cells, sequences);
        batch.OnMade();
    }

    /// <summary>No larger cache is tried until it begins again.</summary>
    public void OnFailed(string reason)
    {
        LogStays(logger, Cells, reason);
        _isLargest = true;
    }

    public void OnFailedOnGpu(int cells, int sequences)
    {
        if (batch.TryShrink())
            return;
        _failedOnGpu = plan.CacheBytes(cells, sequences);
        LeaveGpu(cells);
        ClaimForMainMemory(cells, sequences);
    }

    private bool TryHold(int cells, int sequences) => gpu!.TryHold(cells, sequences, batch.BoundBytes(cells, sequences));

    private void ClaimForMainMemory(int cells, int sequences)
    {
        if (_hasLeftGpu && !plan.IsExact)
            gpu!.HoldForMainMemory(cells, sequences);
    }

    private long BytesOf(int cells, int sequences) => plan.CacheBytes(cells, sequences) + plan.MaskBytes(cells, sequences);

    private bool FitsGpu(int cells) => plan.CacheBytes(cells, plan.FirstSequences) < _failedOnGpu && gpu!.TryHold(cells, plan.FirstSequences);

    public int Rounded(int tokens) => Math.Clamp((tokens + CellStep - 1) / CellStep * CellStep, plan.FirstCells, plan.CellsPerLane);

    private void LeaveGpu(int cells)
    {
        LogLeftGpu(logger, cells);
        _hasLeftGpu = true;
        OnMoved?.Invoke();
    }

    [LoggerMessage(EventId = 4, Level = LogLevel.Warning, Message = "The GPU has no room for a KV cache of {Cells} tokens. "
        + "It moves to main memory, which is much slower, until a conversation fits again. "
        + "Mesh__Inference__MaxContext keeps room for it, and Mesh__Inference__CacheType=q8_0 halves an f16 cache.")]
    private static partial void LogLeftGpu(ILogger logger, int cells);

    [LoggerMessage(EventId = 24, Level = LogLevel.Information, Message = "The KV cache is on the GPU again.")]
    private static partial void LogBackOnGpu(ILogger logger);

    [LoggerMessage(EventId = 14, Level = LogLevel.Warning, Message = "The KV cache stays at {Cells} cells: {Reason}")]
    private static partial void LogStays(ILogger logger, int cells, string reason);
}
