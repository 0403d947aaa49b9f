namespace Mesh.Mcp.Connections;

/// <summary>How much a server may send before it is asked again. The SDK bounds neither a message nor their number.</summary>
internal sealed class ReadBudget
{
    public const int BytesPerRequest = 8 << 20;
    public const string TooMuch = "It sent more than 8 MiB.";
    private long _left = BytesPerRequest;

    public bool IsSpent => Volatile.Read(ref _left) < 0;

    /// <param name="requests">How many are open, with the new one.</param>
    public void Renew(int requests) => Volatile.Write(ref _left, (long)BytesPerRequest * requests);

    public Stream Limit(Stream stream) => new LimitedStream(stream, this);

    private int Spend(int bytes) => Interlocked.Add(ref _left, -bytes) < 0 ? throw new IOException(TooMuch) : bytes;

    private sealed class LimitedStream(Stream inner, ReadBudget budget) : Stream
    {
        public override bool CanRead => true;
        public override bool CanSeek => false;
        public override bool CanWrite => false;
        public override long Length => throw new NotSupportedException();
        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            budget.Spend(await inner.ReadAsync(buffer, cancellationToken));

        public override int Read(byte[] buffer, int offset, int count) => budget.Spend(inner.Read(buffer, offset, count));
        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
        public override void SetLength(long value) => throw new NotSupportedException();
        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
        public override void Flush() { }

        protected override void Dispose(bool disposing)
        {
            inner.Dispose();
            base.Dispose(disposing);
        }
    }
}
