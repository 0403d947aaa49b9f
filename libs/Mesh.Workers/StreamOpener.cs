using System.Net;
using System.Net.Security;
using System.Text;
using Mesh.Contracts;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Streams;
using Mesh.Platform.Network;

namespace Mesh.Workers;

/// <summary>Opens a direct stream over HTTP/2, where an actor has admitted it.</summary>
/// <param name="tls">For a worker on another machine.</param>
public sealed class StreamOpener(StreamAdmission admission, SslClientAuthenticationOptions? tls = null)
{
    private const int MaxRefusalBytes = 2000;

    public async Task<OpenedStream> OpenAsync(StreamRequest stream, CancellationToken cancellationToken)
    {
        var handler = HttpHandlers.Direct(TimeSpan.FromSeconds(2));
        // Its one connection is never idle, and the handler looks four times in this span.
        handler.PooledConnectionIdleTimeout = TimeSpan.FromHours(1);
        handler.InitialHttp2StreamWindowSize = 1 << 20;
        handler.ActivityHeadersPropagator = null;
        handler.SslOptions = tls ?? new();
        try
        {
            return await SendAsync(new(handler), stream, cancellationToken);
        }
        catch (Exception fault)
        {
            handler.Dispose();
            throw fault as ExpertUnreachableException
                ?? new(stream.Replica.Name, $"Failed to open its stream at {admission.StreamUrl}: {fault.Message}", fault);
        }
    }

    private async Task<OpenedStream> SendAsync(HttpMessageInvoker client, StreamRequest stream, CancellationToken cancellationToken)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, admission.StreamUrl)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new SendingContent(stream.Sender, stream.Stop),
        };
        request.Headers.Authorization = new(StreamContract.TicketScheme, admission.Ticket);
        request.Headers.Add(StreamContract.IdleBeatsHeader, $"{stream.IdleBeats}");
        request.Headers.Add(MeshProtocol.Header, MeshProtocol.Text);
        if (stream.Signs)
            request.Headers.Add(StreamContract.HeadsHeader, "1");
        var response = await client.SendAsync(request, cancellationToken);
        var body = await response.Content.ReadAsStreamAsync(cancellationToken);
        if (response.IsSuccessStatusCode)
            return new(body, response.Headers.Contains(StreamContract.HeadsHeader), client);
        using var refusal = response;
        var bytes = new byte[MaxRefusalBytes];
        var reason = Encoding.UTF8.GetString(bytes, 0, await body.ReadAtLeastAsync(bytes, bytes.Length, false, cancellationToken));
        throw new ExpertUnreachableException(stream.Replica.Name, $"Its worker refused to open the stream ({(int)refusal.StatusCode}): {reason}");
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
