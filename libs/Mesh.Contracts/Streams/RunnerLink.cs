using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Mesh.Contracts.Streams;

/// <summary>
/// A loopback connection from the router of <c>mesh serve</c> to its child. It begins with the SHA-256 of a token. Then it carries one
/// <see cref="RunnerCall"/> at a time, until <see cref="RunnerCall.OpenSteps"/> makes it a direct stream. Closing it cancels the call.
/// </summary>
/// <remarks>A message is its length (int32, little-endian) and JSON. Both ends are the same program.</remarks>
public sealed class RunnerLink(Socket socket) : IDisposable
{
    public const string Scheme = "runner";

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

    public ValueTask WriteAsync<T>(T message, CancellationToken cancellationToken)
    {
        byte[] bytes = [.. new byte[sizeof(int)], .. JsonSerializer.SerializeToUtf8Bytes(message, RunnerJson.Default.Options)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        return Stream.WriteAsync(bytes, cancellationToken);
    }

    /// <exception cref="IOException">The link has ended, or the message has more than 64 MiB.</exception>
    public async Task<T> ReadAsync<T>(CancellationToken cancellationToken)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(await ReadAsync(sizeof(int), cancellationToken));
        return JsonSerializer.Deserialize<T>(await ReadAsync(length, cancellationToken), RunnerJson.Default.Options)!;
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
