using System.Net;
using Mesh.Contracts;
using Mesh.Contracts.Timing;
using Mesh.Platform.Network;

namespace Mesh.Tunnels;

/// <summary>A connection that the other side has dialled, used the other way round: here is the client of HTTP/2, and there the server.</summary>
public abstract class Tunnel : IDisposable
{
    /// <summary>The protocol after the upgrade: HTTP/2, with the caller as the server.</summary>
    public const string Protocol = "mesh";

    private readonly CancellationTokenSource _end = new();
    private readonly int _maxAnswerBytes;

    /// <param name="caller">For messages.</param>
    protected Tunnel(string caller, Stream stream, int maxAnswerBytes, TimeProvider time)
    {
        (_maxAnswerBytes, Time, Ended) = (maxAnswerBytes, time, _end.Token);
        Stream? only = stream;
        var handler = HttpHandlers.Direct();
        // One connection is all there is; when it has ended the other side dials again.
        handler.ConnectCallback = (_, _) => Interlocked.Exchange(ref only, null) is { } first ? ValueTask.FromResult(first)
            : throw new IOException($"The connection of {caller} has ended.");
        handler.PooledConnectionIdleTimeout = Timeout.InfiniteTimeSpan;
        handler.InitialHttp2StreamWindowSize = 1 << 20;
        handler.ActivityHeadersPropagator = null;
        Client = new(handler);
    }

    public HttpMessageInvoker Client { get; }

    public CancellationToken Ended { get; }

    protected TimeProvider Time { get; }

    /// <summary>A request to the other side.</summary>
    public static HttpRequestMessage Request(HttpMethod method, string path) =>
        new(method, $"http://machine{path}") { Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact };

    /// <summary>One question and its whole answer. Both the wait and the size are bounded.</summary>
    /// <param name="body">Null: it is a GET.</param>
    /// <exception cref="HttpRequestException">It refuses, or answers too much.</exception>
    /// <exception cref="OperationCanceledException">It does not answer in time, or the tunnel has ended.</exception>
    public async Task<byte[]> AskAsync(string path, byte[]? body, TimeSpan patience, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(patience, Time, cancellationToken, Ended);
        deadline.Token.ThrowIfCancellationRequested();
        using var request = Request(body is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Headers.Add(MeshProtocol.Header, MeshProtocol.Text);
        request.Content = body is null ? null : new ByteArrayContent(body);
        using var response = await Client.SendAsync(request, deadline.Token);
        response.EnsureSuccessStatusCode();
        await response.Content.LoadIntoBufferAsync(_maxAnswerBytes, deadline.Token);
        return await response.Content.ReadAsByteArrayAsync(deadline.Token);
    }

    /// <summary>Also after its end, for whoever still has it; so the source is left to the garbage collector.</summary>
    public void Close() => _end.Cancel();

    public void Dispose()
    {
        Close();
        Client.Dispose();
        GC.SuppressFinalize(this);
    }
}
