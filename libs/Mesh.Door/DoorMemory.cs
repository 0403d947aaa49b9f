namespace Mesh.Door;

/// <summary>Bounds the bodies and journals that a door keeps for all its requests. Safe for concurrent use.</summary>
internal sealed class DoorMemory
{
    private const long MaxBytes = 128 << 20;

    private long _bytes;

    /// <summary>One request's part. Not safe for concurrent use.</summary>
    public sealed class Share(DoorMemory memory) : IDisposable
    {
        private long _taken;

        public bool TryTake(long bytes)
        {
            if (Interlocked.Add(ref memory._bytes, bytes) > MaxBytes)
            {
                Interlocked.Add(ref memory._bytes, -bytes);
                return false;
            }
            _taken += bytes;
            return true;
        }

        public void Dispose() => Interlocked.Add(ref memory._bytes, -Interlocked.Exchange(ref _taken, 0));
    }
}
