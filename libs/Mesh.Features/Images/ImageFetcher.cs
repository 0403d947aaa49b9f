using System.Buffers;
using Mesh.Contracts.Images;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Images;

/// <summary>Downloads images from the hosts that the operator lists. A URL may hold a secret, so no message has any part of it.</summary>
public sealed class ImageFetcher(IOptions<RouterOptions> options) : IDisposable
{
    private const int MaxRedirects = 5, ReadBytes = 64 << 10;

    private readonly ImageHost[] _hosts = [.. options.Value.ImageHosts.Select(ImageHost.Parse).OfType<ImageHost>()];

    // A client of the factory would log each URL, and a handler with a propagator would put it into a trace.
    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
        PooledConnectionLifetime = TimeSpan.FromMinutes(2),
    });

    /// <exception cref="ImageException">The host is not listed, or sends no file within the limits.</exception>
    public async Task<ReadOnlyMemory<byte>> FetchAsync(Uri url, ImageAllowance allowance, CancellationToken cancellationToken)
    {
        try
        {
            for (var redirects = 0; redirects <= MaxRedirects; redirects++)
            {
                Check(url, redirects == 0 ? "Its URL" : "The URL that its server redirects to");
                using var request = new HttpRequestMessage(HttpMethod.Get, url);
                // Some servers refuse a client without a name, and some choose the format by what it accepts.
                request.Headers.Add("User-Agent", "mesh");
                request.Headers.Add("Accept", "image/png, image/jpeg, image/webp, image/gif, image/bmp, */*;q=0.1");
                using var response = await _client.SendAsync(request, cancellationToken);
                if (response.IsSuccessStatusCode)
                    return await ReadAsync(response.Content, allowance, cancellationToken);
                url = (int)response.StatusCode is 301 or 302 or 303 or 307 or 308 && response.Headers.Location is { } location && Uri.TryCreate(url, location, out var next)
                    ? next
                    : throw new ImageException($"Its server answered with status {(int)response.StatusCode}.");
            }
            throw new ImageException($"Its server redirects more than {MaxRedirects} times.");
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or UriFormatException)
        {
            throw new ImageException((fault as HttpRequestException)?.HttpRequestError switch
            {
                _ when fault is UriFormatException => "Its URL is not valid.",
                HttpRequestError.NameResolutionError => "The name of its host was not found.",
                HttpRequestError.ConnectionError => "Its server cannot be reached.",
                HttpRequestError.SecureConnectionError => "The TLS connection to its server failed.",
                _ => "Its download broke off.",
            });
        }
    }

    public void Dispose() => _client.Dispose();

    private void Check(Uri url, string subject)
    {
        if (url.Scheme is not ("http" or "https"))
            throw new ImageException($"{subject} is neither http nor https. Send the image as base64.");
        if (!Array.Exists(_hosts, host => host.Matches(url)))
            throw new ImageException($"{subject} has a host that is not allowed. Send the image as base64, or list the host in Mesh__Router__ImageHosts__0, __1 and so on.");
    }

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(HttpContent content, ImageAllowance allowance, CancellationToken cancellationToken)
    {
        allowance.Check(content.Headers.ContentLength ?? 0);
        await using var stream = await content.ReadAsStreamAsync(cancellationToken);
        var file = new ArrayBufferWriter<byte>();
        while (await stream.ReadAsync(file.GetMemory(ReadBytes), cancellationToken) is > 0 and var read)
        {
            file.Advance(read);
            allowance.Check(file.WrittenCount);
            allowance.Reserve(read);
        }
        // The buffer may be far larger than what the budget has counted.
        return file.WrittenSpan.ToArray();
    }
}
