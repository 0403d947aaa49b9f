using System.Net.Sockets;
using System.Text;
using Governance.Workflows.Notifications.Messages;
using Mesh.Platform.Network;
using Microsoft.AspNetCore.WebUtilities;

namespace Governance.Workflows.Notifications.Receivers;

/// <summary>Writes a message into a request, as one service wants it.</summary>
internal delegate void HttpForm(HttpRequestMessage request, Notice notice, DateTimeOffset now);

/// <summary>Posts to a URL that is a secret. An answer's body or an exception's text could repeat it, so neither is passed on.</summary>
internal sealed class HttpReceiver(string name, string kind, Uri url, HttpForm form, TimeProvider time) : Receiver(name, $"{kind} {url.AbsoluteUri}", time)
{
    protected override async Task<Attempt> TryAsync(Notice notice, CancellationToken cancellationToken)
    {
        // Messages are rare, so no connection is kept. Without a propagator, the handler makes no span, which would hold the URL.
        var handler = HttpHandlers.Proxied();
        (handler.ActivityHeadersPropagator, handler.MaxResponseDrainSize) = (null, 0);
        using var http = new HttpMessageInvoker(handler);
        using var request = new HttpRequestMessage(HttpMethod.Post, url);
        request.Headers.UserAgent.Add(new("mesh", null));
        if (url.UserInfo.Length > 0)
        {
            var user = Uri.UnescapeDataString(url.UserInfo.Contains(':') ? url.UserInfo : $"{url.UserInfo}:");
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(user)));
        }
        form(request, notice, Time.GetUtcNow());
        try
        {
            using var response = await http.SendAsync(request, cancellationToken);
            return Judge(response);
        }
        catch (HttpRequestException fault)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return Judge(fault);
        }
    }

    private Attempt Judge(HttpResponseMessage response)
    {
        if (response.IsSuccessStatusCode)
            return new(AttemptResult.Delivered);
        var status = (int)response.StatusCode;
        var answered = $"It answered {$"{status} {ReasonPhrases.GetReasonPhrase(status)}".TrimEnd()}.";
        var retryAfter = response.Headers.RetryAfter is { } header ? header.Delta ?? header.Date - Time.GetUtcNow() : null;
        return status switch
        {
            StatusCodes.Status410Gone => new(AttemptResult.Gone, answered),
            StatusCodes.Status429TooManyRequests or StatusCodes.Status503ServiceUnavailable => new(AttemptResult.Unavailable, answered, retryAfter),
            >= 300 and < 400 => new(AttemptResult.Refused, $"{answered} Redirects are not followed: set the final URL.", retryAfter),
            _ => new(AttemptResult.Refused, answered, retryAfter),
        };
    }

    private static Attempt Judge(HttpRequestException fault) => fault.HttpRequestError switch
    {
        HttpRequestError.NameResolutionError => new(AttemptResult.Unavailable, "Its host name was not found."),
        HttpRequestError.SecureConnectionError => new(AttemptResult.Unavailable, "The TLS handshake failed. Is its certificate valid and trusted?"),
        HttpRequestError.ProxyTunnelError => new(AttemptResult.Unavailable, "The proxy refused the connection."),
        HttpRequestError.ConnectionError => new(AttemptResult.Unavailable,
            fault.InnerException is SocketException socket ? $"Cannot connect: {new SocketException((int)socket.SocketErrorCode).Message}." : "Cannot connect."),
        _ => new(AttemptResult.Refused, "It closed the connection, or its answer was not HTTP."),
    };
}
