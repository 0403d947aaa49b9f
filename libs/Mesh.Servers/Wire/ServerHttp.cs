using System.Net;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Wire;

/// <param name="Body">Undefined if it is not JSON.</param>
internal sealed record JsonReply(int Status, JsonElement Body, bool IsOfMesh, string Product, string? Key)
{
    /// <inheritdoc cref="Faults.OfStatus"/>
    public JsonElement Expect(string? field = null) =>
        Status != 200 ? throw Faults.OfStatus(Status, Body, Key, field) : Body.Exists() ? Body : throw Faults.Invalid("a reply that is not JSON");
}

/// <summary>The connections to one server. Callers bound the time.</summary>
internal sealed class ServerHttp(Uri url, Func<string?> key, Func<string> mesh) : IDisposable
{
    private const string Via = "x-mesh-via";
    private static readonly JsonSerializerOptions Compact = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = 256 };
    private static readonly IPNetwork[] PrivateNetworks =
        [.. "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 169.254.0.0/16 172.16.0.0/12 192.168.0.0/16 fc00::/7 fe80::/10".Split(' ').Select(network => IPNetwork.Parse(network))];

    private readonly HttpMessageInvoker _client = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = !IsPrivate(url),
        ConnectTimeout = ServerLimits.ConnectTimeout,
        ActivityHeadersPropagator = null,
        // llama-server and vLLM close an idle connection after 5 s, and until then it holds one of llama-server's threads.
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(3),
        PooledConnectionLifetime = TimeSpan.FromMinutes(5),
        // Only a closed connection makes a server stop.
        MaxResponseDrainSize = 0,
        ResponseDrainTimeout = TimeSpan.Zero,
    });

    private int _busyReplies;

    /// <summary>How often the server has said that it has too many requests.</summary>
    public int BusyReplies => Volatile.Read(ref _busyReplies);

    public string? Key => key() is not { Length: > 0 } text ? null
        : text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? throw new ServerException("Its API key has characters that a header cannot hold.") { IsRefusal = true } : text;

    public static bool IsPrivate(Uri url) => url.IsLoopback || (IPAddress.TryParse(url.IdnHost, out var address)
        ? PrivateNetworks.Any(network => network.Contains(address))
        : url.IdnHost.Split('.') is [_] or [.., "local" or "localhost" or "lan" or "internal"] or [.., "home", "arpa"]);

    public async Task<JsonElement> GetAsync(string path, CancellationToken cancellationToken) => (await AskAsync(path, null, cancellationToken)).Expect();

    /// <inheritdoc cref="Faults.OfStatus"/>
    public async Task<JsonElement> PostAsync(string path, JsonObject body, string? field, CancellationToken cancellationToken) =>
        (await AskAsync(path, body, cancellationToken)).Expect(field);

    /// <summary>Returns a reply of any status. Without a body, it is a GET.</summary>
    public async Task<JsonReply> AskAsync(string path, JsonObject? body, CancellationToken cancellationToken)
    {
        var secret = Key;
        return await ReadAsync(await SendAsync(path, body, secret, cancellationToken), secret, cancellationToken);
    }

    public async Task<OpenAnswer> OpenAsync(string path, JsonObject body, AnswerParser parser, CancellationToken cancellationToken)
    {
        parser.Key = Key;
        var response = await SendAsync(path, body, parser.Key, cancellationToken);
        if (response.StatusCode == HttpStatusCode.OK)
            return new(response, parser);
        var reply = await ReadAsync(response, parser.Key, cancellationToken);
        throw Faults.OfStatus(reply.Status, reply.Body, reply.Key, parser.PromptField);
    }

    public void Dispose() => _client.Dispose();

    private async Task<HttpResponseMessage> SendAsync(string path, JsonObject? body, string? secret, CancellationToken cancellationToken)
    {
        var bytes = body is null ? null : JsonSerializer.SerializeToUtf8Bytes(body, Compact);
        for (var isFirst = true; ; isFirst = false)
        {
            var request = new HttpRequestMessage(bytes is null ? HttpMethod.Get : HttpMethod.Post, new Uri(url, path));
            request.Content = bytes is null ? null : new ByteArrayContent(bytes) { Headers = { ContentType = new("application/json") } };
            request.Headers.Add(Via, mesh());
            if (secret is not null)
                request.Headers.TryAddWithoutValidation("Authorization", $"Bearer {secret}");
            try
            {
                return await _client.SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException fault) when (isFirst && fault.InnerException is IOException)
            {
                // The server may have closed a pooled connection just as it was taken.
            }
        }
    }

    private async Task<JsonReply> ReadAsync(HttpResponseMessage response, string? secret, CancellationToken cancellationToken)
    {
        using var owned = response;
        if (response.StatusCode == HttpStatusCode.TooManyRequests)
            Interlocked.Increment(ref _busyReplies);
        var reply = new JsonReply((int)response.StatusCode, default, response.Headers.Contains(Via), response.Headers.Server.ToString(), secret);
        try
        {
            await response.Content.LoadIntoBufferAsync(reply.Status == 200 ? ServerLimits.MaxReplyBytes : ServerLimits.MaxErrorBytes, cancellationToken);
            return reply with { Body = JsonElement.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken)) };
        }
        catch (HttpRequestException fault) when (fault.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            return reply.Status == 200 ? throw Faults.Invalid("a reply that is too large") : reply;
        }
        catch (JsonException)
        {
            return reply;
        }
    }
}
