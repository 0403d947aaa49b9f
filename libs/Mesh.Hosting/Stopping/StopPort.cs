using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Mesh.Platform.Files;

namespace Mesh.Hosting.Stopping;

/// <summary>
/// The loopback port at which <c>mesh down</c> asks a host to stop. A file of the data folder has the port and a secret, so only the folder's owner can ask.
/// A signal cannot do it: Windows has none for another console, and a process id may be that of a container.
/// </summary>
public sealed class StopPort : IDisposable
{
    private const int SecretLength = 32;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly string _secret = RandomNumberGenerator.GetHexString(SecretLength);

    /// <param name="data">A data folder that this process holds.</param>
    /// <param name="stop">Called for each request that shows the secret.</param>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public StopPort(string data, Action stop, TimeProvider time)
    {
        _listener.Start();
        File.Delete(FileOf(data));
        using (var file = OwnerOnly.CreateFile(FileOf(data)))
            file.Write(Encoding.ASCII.GetBytes($"{((IPEndPoint)_listener.LocalEndpoint).Port} {_secret}"));
        _ = AcceptAsync(stop, time);
    }

    /// <summary>Asks the host that runs on a data folder to stop. It has stopped once the folder's lock is free.</summary>
    /// <returns>False: no host took the request.</returns>
    public static async Task<bool> AskAsync(string data, TimeProvider time, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(CallTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            if ((await File.ReadAllTextAsync(FileOf(data), either.Token)).Split(' ') is not [var number, var secret] || !ushort.TryParse(number, out var port))
                return false;
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port, either.Token);
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(secret), either.Token);
            return await client.GetStream().ReadAsync(new byte[1], either.Token) == 1;
        }
        catch (Exception fault) when (fault is IOException or SocketException || (fault is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return false;
        }
    }

    /// <summary>The file stays: the next host may have written its own by now.</summary>
    public void Dispose() => _listener.Dispose();

    private static string FileOf(string data) => Path.Combine(data, "stop-port");

    /// <summary>One caller at a time, which bounds what callers without the secret can take.</summary>
    private async Task AcceptAsync(Action stop, TimeProvider time)
    {
        var shown = new byte[SecretLength];
        while (true)
        {
            try
            {
                using var caller = await _listener.AcceptTcpClientAsync();
                using var deadline = new CancellationTokenSource(CallTimeout / 5, time);
                await caller.GetStream().ReadExactlyAsync(shown, deadline.Token);
                if (!CryptographicOperations.FixedTimeEquals(shown, Encoding.ASCII.GetBytes(_secret)))
                    continue;
                await caller.GetStream().WriteAsync(new byte[1], deadline.Token);
                stop();
            }
            catch (Exception fault) when (fault is IOException or OperationCanceledException or SocketException { SocketErrorCode: SocketError.ConnectionReset })
            {
                // The caller left, or said nothing.
            }
            catch (Exception fault) when (fault is ObjectDisposedException or InvalidOperationException or SocketException)
            {
                return;
            }
        }
    }
}
