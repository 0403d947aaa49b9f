using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Relaying;

/// <summary>A server on a joined machine, where <see cref="ServerRelay"/> answers. The machine may be untrusted, so its replies are checked like a server's.</summary>
/// <param name="post">Sends one call, and returns when the reply's headers have come. Disposing the reply must end the call.</param>
public sealed class RelayedServer(Func<HttpContent, CancellationToken, Task<HttpResponseMessage>> post, TimeProvider time) : IServer
{
    public IAsyncEnumerable<ServerEvent> AnswerAsync(ServerRequest request, CancellationToken cancellationToken) =>
        AnswerStream.ReadAsync(
            async token => new(await PostAsync(new(Answer: request), token), new Parser(request)), time, cancellationToken);

    public async Task<int?> CountAsync(ServerRequest request, CancellationToken cancellationToken)
    {
        var (_, tokens) = await TimedCalls.RunAsync(
            ServerLimits.FirstPieceTimeout, time, token => CallAsync(new(Count: request), 0, token), cancellationToken);
        return tokens is > 0 and <= ServerLimits.MaxTokenCount ? tokens : null;
    }

    public async Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken)
    {
        var reply = await TimedCalls.RunAsync(ServerLimits.FirstPieceTimeout, time, token => CallAsync(new(Embed: request), request.Texts.Count, token), cancellationToken);
        return VectorCheck.Of(request, reply.Vectors, reply.Tokens) with { Truncated = Math.Clamp(reply.Truncated, 0, request.Texts.Count) };
    }

    public Task UnloadAsync(string model, CancellationToken cancellationToken) =>
        TimedCalls.RunAsync(ServerLimits.UnloadTimeout, time, token => CallAsync(new(Unload: model), 0, token), cancellationToken);

    private async Task<ServerVectors> CallAsync(RelayCall call, int maxVectors, CancellationToken cancellationToken)
    {
        using var response = await PostAsync(call, cancellationToken);
        var (lines, vectors) = (new LineReader(await response.Content.ReadAsStreamAsync(cancellationToken)), new List<float[]>());
        while (!lines.IsAtEnd)
        {
            lines.Advance(await lines.ReadAsync(cancellationToken));
            while (lines.TryTake(out var json))
            {
                var line = RelayLine.Read(json.Span);
                if (line.Tokens is { } tokens)
                    return new(vectors, tokens) { Truncated = line.Truncated };
                vectors.Add(line.Vector is { Length: <= ServerLimits.MaxDimensions } vector && vectors.Count < maxVectors ? vector : throw Faults.Invalid("invalid vectors"));
            }
        }
        throw Faults.Truncated();
    }

    private async Task<HttpResponseMessage> PostAsync(RelayCall call, CancellationToken cancellationToken)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(call, RelayJson.Calls);
        if (body.Length > ServerRelay.MaxRequestBytes)
            throw ServerRelay.TooLarge();
        var response = await post(new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } }, cancellationToken);
        if (response.IsSuccessStatusCode)
            return response;
        response.Dispose();
        throw new ServerException($"Its machine answered with status {(int)response.StatusCode}.");
    }

    private sealed class Parser(ServerRequest request) : AnswerParser(request)
    {
        protected override void Read(ReadOnlyMemory<byte> line) => Add(RelayLine.Read(line.Span).Event ?? throw new JsonException());
    }
}
