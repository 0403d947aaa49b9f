using System.Buffers.Binary;
using System.Text;
using System.Text.Json;

namespace Mesh.Splitting.Stages;

/// <summary>The numbers are the wire format.</summary>
public enum StageMessage : byte
{
    /// <summary>To the host, first in every call: what it is about, as JSON.</summary>
    Begin = 1,

    /// <summary>From the host: the file is complete, or the stage is loaded.</summary>
    Done = 2,

    /// <summary>From the host: why it has failed, for people.</summary>
    Error = 3,

    /// <summary>From the host: the file is not complete.</summary>
    Incomplete = 4,

    /// <summary>To the host: the place and hash of the next piece. It answers <see cref="Have"/> or <see cref="Need"/>.</summary>
    Piece = 5,
    Have = 6,
    Need = 7,

    /// <summary>To the host: the next bytes of the oldest piece that it needs. It answers <see cref="Written"/>.</summary>
    Data = 8,
    Written = 9,

    /// <summary>To the host: free the stage. From the host: it is freed.</summary>
    Free = 10,

    /// <summary>From the host: it takes no more stages.</summary>
    Leaving = 11,
}

/// <summary>The messages of one fetch or one loaded stage: each has its kind, its length and a body. For one reader and one writer at a time.</summary>
public sealed class StageCall(Stream input, Stream output)
{
    private const int HeaderBytes = 5, MaxBodyBytes = 1 << 20;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    private byte[] _read = new byte[HeaderBytes], _written = [];

    /// <summary>Of the message that was read last.</summary>
    public ReadOnlyMemory<byte> Body { get; private set; }

    public static InvalidDataException Unexpected(StageMessage message) => new($"The message '{message}' was not expected.");

    public static T Parse<T>(ReadOnlySpan<byte> json) => JsonSerializer.Deserialize<T>(json, Json) ?? throw new InvalidDataException("A message is empty.");

    /// <exception cref="IOException">The other end has failed, or is gone.</exception>
    public async ValueTask<StageMessage> ReadAsync(CancellationToken cancellationToken)
    {
        await input.ReadExactlyAsync(_read.AsMemory(0, HeaderBytes), cancellationToken);
        var (message, length) = ((StageMessage)_read[0], BinaryPrimitives.ReadInt32LittleEndian(_read.AsSpan(1)));
        if (length is < 0 or > MaxBodyBytes)
            throw new InvalidDataException("A message is too long.");
        if (_read.Length < length)
            _read = new byte[length];
        await input.ReadExactlyAsync(_read.AsMemory(0, length), cancellationToken);
        Body = _read.AsMemory(0, length);
        return message == StageMessage.Error ? throw new IOException(Encoding.UTF8.GetString(Body.Span)) : message;
    }

    public async Task<T> ReadAsync<T>(StageMessage expected, CancellationToken cancellationToken) =>
        await ReadAsync(cancellationToken) is var message && message == expected ? Parse<T>(Body.Span) : throw Unexpected(message);

    public ValueTask WriteAsync(StageMessage message, CancellationToken cancellationToken) => WriteAsync(message, default, cancellationToken);

    public async ValueTask WriteAsync(StageMessage message, ReadOnlyMemory<byte> body, CancellationToken cancellationToken)
    {
        if (_written.Length < HeaderBytes + body.Length)
            _written = new byte[HeaderBytes + body.Length];
        _written[0] = (byte)message;
        BinaryPrimitives.WriteInt32LittleEndian(_written.AsSpan(1), body.Length);
        body.CopyTo(_written.AsMemory(HeaderBytes));
        await output.WriteAsync(_written.AsMemory(0, HeaderBytes + body.Length), cancellationToken);
        await output.FlushAsync(cancellationToken);
    }

    public ValueTask WriteJsonAsync<T>(StageMessage message, T value, CancellationToken cancellationToken) =>
        WriteAsync(message, JsonSerializer.SerializeToUtf8Bytes(value, Json), cancellationToken);

    /// <summary>Reads on until the other end closes, which may be writing and would else never see the reason.</summary>
    public async Task FailAsync(string reason, CancellationToken cancellationToken)
    {
        await WriteAsync(StageMessage.Error, Encoding.UTF8.GetBytes(reason), cancellationToken);
        await input.CopyToAsync(Stream.Null, cancellationToken);
    }
}
