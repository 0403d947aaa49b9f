namespace Mesh.Inference.Decoding;

/// <summary>
/// Sessions pass a chain in as many groups as it has stages, so that each stage computes one group while the others compute theirs. Smaller groups would read the weights
/// more often, and never merge by themselves. So a stage waits for a full group, which then stays together. For the decode thread.
/// </summary>
internal sealed class StageGroups(TimeProvider time)
{
    private const int MaxSequences = 256;

    /// <summary>A session is expected back if it had a step within so many batches for each stage.</summary>
    private const int RecentBatches = 3;

    /// <summary>The number of each sequence's last batch; 0: none.</summary>
    private readonly long[] _lastBatch = new long[MaxSequences];

    private long _batches, _busySince;
    private long? _waitsSince;
    private TimeSpan _batchTime;

    public static int MaxSize(int sessions, int stages) => Math.Max(1, (sessions + stages - 1) / stages);

    public void OnBatch() => (_batches, _busySince, _waitsSince) = (_batches + 1, time.GetTimestamp(), null);

    /// <summary>The batch has a token of this sequence.</summary>
    public void OnStep(int sequence) => _lastBatch[sequence] = _batches;

    public void OnComputed() => _batchTime = time.GetElapsedTime(_busySince);

    /// <summary>At most as long as the last batch took. Sessions that have not come by then are no longer expected.</summary>
    /// <param name="ready">Steps that are there.</param>
    /// <param name="sessions">That have not ended.</param>
    public TimeSpan TimeToWait(int ready, int sessions, int stages)
    {
        var expected = 0;
        foreach (var batch in _lastBatch)
            expected += batch > Math.Max(0, _batches - RecentBatches * stages) ? 1 : 0;
        if (ready >= Math.Min(expected, sessions) / stages)
            return TimeSpan.Zero;
        if (_batchTime - time.GetElapsedTime(_waitsSince ??= time.GetTimestamp()) is { Ticks: > 0 } left)
            return left;
        Array.Clear(_lastBatch);
        return TimeSpan.Zero;
    }
}
