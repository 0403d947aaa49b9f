namespace Mesh.Splitting.StageFiles;

/// <summary>How many chunks of a file may be on their way. The tunnel's liveness checks queue behind them, so it shrinks when they are delayed.</summary>
internal sealed class SendWindow(TimeProvider time)
{
    public const int ChunkBytes = 64 << 10, MaxChunks = 16;

    /// <summary>Beyond the quickest round trip.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(200);

    private readonly Queue<(long Time, int Bytes)> _sent = [];
    private TimeSpan _quickest = TimeSpan.MaxValue;
    private int _chunks = 1;

    public bool HasRoom => _sent.Count < _chunks;

    public bool IsEmpty => _sent.Count == 0;

    public void OnSent(int bytes) => _sent.Enqueue((time.GetTimestamp(), bytes));

    /// <returns>The bytes of the oldest chunk, which has arrived.</returns>
    public int OnWritten()
    {
        var (sent, bytes) = _sent.Dequeue();
        var took = time.GetElapsedTime(sent);
        _quickest = took < _quickest ? took : _quickest;
        // A short chunk is quick on any line.
        _chunks = Math.Clamp(_chunks + (took - _quickest > MaxDelay ? -1 : bytes == ChunkBytes ? 1 : 0), 1, MaxChunks);
        return bytes;
    }
}
