using Microsoft.Extensions.Configuration;

namespace ServiceDefaults;

/// <summary>The HTTP API of this process's Dapr sidecar. Nothing is repeated, and a call ends by its token alone.</summary>
public sealed class SidecarHttp(IConfiguration configuration) : IDisposable
{
    private const int MostShown = 300;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = 16 << 20 };
    private readonly string _endpoint = EndpointOf(configuration).TrimEnd('/');
    private readonly string? _token = configuration["DAPR_API_TOKEN"];

    public static string EndpointOf(IConfiguration configuration) => configuration["DAPR_HTTP_ENDPOINT"] is { Length: > 0 } endpoint
        ? endpoint
        : $"http://127.0.0.1:{configuration["DAPR_HTTP_PORT"] ?? "3500"}";

    /// <param name="path">Behind <c>/v1.0/</c>.</param>
    /// <returns>The body of the response; empty if it has none.</returns>
    /// <exception cref="HttpRequestException">The sidecar is away, or answers with an error.</exception>
    public async Task<byte[]> SendAsync(HttpMethod method, string path, byte[]? json, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, $"{_endpoint}/v1.0/{path}");
        if (json is not null)
            request.Content = new ByteArrayContent(json) { Headers = { ContentType = new("application/json") } };
        if (_token is { Length: > 0 })
            request.Headers.Add(SidecarToken.Header, _token);
        using var response = await _http.SendAsync(request, cancellationToken);
        if (response.IsSuccessStatusCode)
            return await response.Content.ReadAsByteArrayAsync(cancellationToken);
        var said = await response.Content.ReadAsStringAsync(cancellationToken);
        throw new HttpRequestException($"The sidecar answers {(int)response.StatusCode} for {path}: {said[..Math.Min(said.Length, MostShown)]}", null, response.StatusCode);
    }

    public void Dispose() => _http.Dispose();
}
