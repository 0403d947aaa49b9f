using Microsoft.AspNetCore.Http.Features;

namespace Mesh.Door;

/// <summary>A request's body that can be read again: what the door has kept, and then the rest as it comes.</summary>
/// <remarks>It checks the router's limit, because the server's own cannot change after the first read.</remarks>
/// <param name="rest">Null: all was kept.</param>
/// <param name="length">The request's <c>Content-Length</c>.</param>
internal sealed class KeptBody(ReadOnlyMemory<byte> kept, Stream? rest, long? length) : Stream, IHttpMaxRequestBodySizeFeature
{
    public bool IsWhole => rest is null;

    /// <summary>Somebody has read beyond what was kept, so nobody can read it again.</summary>
    public bool IsSpent { get; private set; }

    public long? MaxRequestBodySize { get; set; }
    public bool IsReadOnly => false;
    public override long Position { get; set; }
    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException();

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        CheckSize();
        var read = (int)Math.Clamp(kept.Length - Position, 0, buffer.Length);
        if (Position < kept.Length)
            kept.Slice((int)Position, read).CopyTo(buffer);
        else if (rest is not null)
        {
            IsSpent = true;
            read = await rest.ReadAsync(buffer, cancellationToken);
        }
        Position += read;
        CheckSize();
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
    public override void SetLength(long value) => throw new NotSupportedException();
    public override void Flush() { }

    private void CheckSize()
    {
        if ((length ?? Position) > MaxRequestBodySize)
            throw new BadHttpRequestException("The request body is too large.", StatusCodes.Status413PayloadTooLarge);
    }
}
