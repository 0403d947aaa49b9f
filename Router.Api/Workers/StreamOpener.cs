using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;

namespace Router.Api.Workers;

internal sealed record OpenedStream(Stream Replies, bool IsSigned, IDisposable Connection);

/// <summary>Opens a direct stream: over a <see cref="RunnerLink"/> to the child of <c>mesh serve</c>, and over HTTP/2 to any other host.</summary>
/// <param name="sender">Its frames go out until it is completed or <paramref name="stop"/> ends.</param>
internal sealed class StreamOpener(ExpertId expert, StreamAdmission admission, int idleBeats, bool signs, FrameSender sender, CancellationToken stop)
{
    private const int MaxRefusalBytes = 2000;

    private IDisposable? _connection;

    /// <param name="tls">For a worker on another machine.</param>
    public async Task<OpenedStream> OpenAsync(SslClientAuthenticationOptions? tls, CancellationToken cancellationToken)
    {
        var url = new Uri(admission.StreamUrl);
        try
        {
            return await (url.Scheme == RunnerLink.Scheme ? OverLinkAsync(url.Port, cancellationToken) : OverHttpAsync(url, tls, cancellationToken));
        }
        catch
        {
            _connection?.Dispose();
            throw;
        }
    }

    private async Task<OpenedStream> OverLinkAsync(int port, CancellationToken cancellationToken)
    {
        var link = await RunnerLink.DialAsync(port, admission.Ticket, cancellationToken);
        _connection = link;
        await link.CallAsync($"{RunnerLink.OpenSteps} {expert} {idleBeats} {signs}", [], cancellationToken);
        // If the link breaks, its reader says so.
        _ = SendAsync();
        return new(link.Stream, signs, link);

        async Task SendAsync()
        {
            await sender.RunAsync(link.Stream, stop);
            link.Stream.Socket.Shutdown(SocketShutdown.Send);
        }
    }

    private async Task<OpenedStream> OverHttpAsync(Uri url, SslClientAuthenticationOptions? tls, CancellationToken cancellationToken)
    {
        var client = new HttpMessageInvoker(new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(2),
            // Its one connection is never idle, and the handler looks four times in this span.
            PooledConnectionIdleTimeout = TimeSpan.FromHours(1),
            InitialHttp2StreamWindowSize = 1 << 20,
            UseProxy = false,
            ActivityHeadersPropagator = null,
            SslOptions = tls ?? new(),
        });
        _connection = client;
        var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new SendingContent(sender, stop),
        };
        request.Headers.Authorization = new(StreamContract.TicketScheme, admission.Ticket);
        request.Headers.Add(StreamContract.IdleBeatsHeader, $"{idleBeats}");
        request.Headers.Add(StreamContract.NoticesHeader, "1");
        if (signs)
            request.Headers.Add(StreamContract.HeadsHeader, "1");
        var response = await client.SendAsync(request, cancellationToken);
        var body = await response.Content.ReadAsStreamAsync(cancellationToken);
        if (response.IsSuccessStatusCode)
            return new(body, response.Headers.Contains(StreamContract.HeadsHeader), client);
        using var refusal = response;
        var bytes = new byte[MaxRefusalBytes];
        var reason = Encoding.UTF8.GetString(bytes, 0, await body.ReadAtLeastAsync(bytes, bytes.Length, false, cancellationToken));
        throw new ExpertUnreachableException(expert, $"Its worker refused to open the stream ({(int)refusal.StatusCode}): {reason}");
    }

    /// <summary>The body of the request: lasts as long as the stream.</summary>
    private sealed class SendingContent(FrameSender sender, CancellationToken stop) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => sender.RunAsync(stream, stop);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, stop);
            await sender.RunAsync(stream, either.Token);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
