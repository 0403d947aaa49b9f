using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Mesh.Contracts.Streams;

/// <summary>
/// A loopback connection from the router of <c>mesh serve</c> to its child. It begins with the SHA-256 of a token. Then calls and answers
/// take turns, until <see cref="OpenSteps"/> turns it into a direct stream. Both ends are the same program. For one caller at a time.
/// </summary>
/// <remarks>A message is two lengths (int32, little-endian), a line of UTF-8 and a body. The line of an answer is empty, or says what failed.</remarks>
public sealed class RunnerLink(Socket socket) : IDisposable
{
    public const string Scheme = "runner";

    /// <summary>The call <c>OpenSteps REPLICA IDLE_BEATS SIGNS</c>. Any other call is <c>METHOD ID ACTOR_TYPE</c>, with a body of JSON.</summary>
    public const string OpenSteps = "OpenSteps";

    private const int MaxBytes = 64 << 20;

    public NetworkStream Stream { get; } = new(socket, ownsSocket: true);

    /// <exception cref="SocketException">Nobody listens.</exception>
    public static async Task<RunnerLink> DialAsync(int port, string token, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(IPAddress.Loopback, port, cancellationToken);
            await socket.SendAsync(HashOf(token), cancellationToken);
            return new(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <returns>False: the caller has not shown the token. It is told so in HTTP, which is what a stray caller speaks.</returns>
    public async Task<bool> AdmitAsync(string token, CancellationToken cancellationToken)
    {
        var shown = new byte[SHA256.HashSizeInBytes];
        socket.NoDelay = true;
        await Stream.ReadExactlyAsync(shown, cancellationToken);
        if (CryptographicOperations.FixedTimeEquals(shown, HashOf(token)))
            return true;
        await Stream.WriteAsync("HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray(), cancellationToken);
        // Closing with unread bytes would reset the connection before the answer is read.
        await Stream.CopyToAsync(System.IO.Stream.Null, cancellationToken);
        return false;
    }

    /// <exception cref="IOException">The call has failed, or the link is broken.</exception>
    public async Task<byte[]> CallAsync(string line, byte[] body, CancellationToken cancellationToken)
    {
        await WriteAsync(line, body, cancellationToken);
        var (fault, answer) = await ReadAsync(cancellationToken);
        return fault.Length == 0 ? answer : throw new IOException(fault);
    }

    public ValueTask WriteAsync(string line, byte[] body, CancellationToken cancellationToken)
    {
        byte[] message = [.. new byte[8], .. Encoding.UTF8.GetBytes(line), .. body];
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length - 8 - body.Length);
        BinaryPrimitives.WriteInt32LittleEndian(message.AsSpan(4), body.Length);
        return Stream.WriteAsync(message, cancellationToken);
    }

    /// <exception cref="IOException">The link has ended, or a part has more than 64 MiB.</exception>
    public async Task<(string Line, byte[] Body)> ReadAsync(CancellationToken cancellationToken)
    {
        var lengths = await ReadAsync(8, cancellationToken);
        var line = await ReadAsync(BinaryPrimitives.ReadInt32LittleEndian(lengths), cancellationToken);
        return (Encoding.UTF8.GetString(line), await ReadAsync(BinaryPrimitives.ReadInt32LittleEndian(lengths.AsSpan(4)), cancellationToken));
    }

    public void Dispose() => Stream.Dispose();

    private static byte[] HashOf(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));

    private async Task<byte[]> ReadAsync(int length, CancellationToken cancellationToken)
    {
        var bytes = length is >= 0 and <= MaxBytes ? new byte[length] : throw new IOException($"A message of {length} bytes is too large.");
        await Stream.ReadExactlyAsync(bytes, cancellationToken);
        return bytes;
    }
}
