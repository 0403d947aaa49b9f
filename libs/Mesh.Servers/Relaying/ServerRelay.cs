using System.Buffers;
using System.Text.Json;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Relaying;

/// <summary>The machine's end of a <see cref="RelayedServer"/>.</summary>
public static class ServerRelay
{
    /// <summary>A request's images in base64, and its texts.</summary>
    public const int MaxRequestBytes = ImageLimits.RequestBytes / 3 * 4 + (32 << 20);

    /// <summary>Carries out one call. A refusal or a failure of the server is written as the last line.</summary>
    public static async Task ServeAsync(IServer server, Stream request, Stream response, CancellationToken cancellationToken)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, new() { Encoder = RelayJson.Replies.Encoder });
        try
        {
            switch (await ReadAsync(request, cancellationToken))
            {
                case ({ } answer, null, null, null) when IsWhole(answer):
                    await foreach (var piece in server.AnswerAsync(answer, cancellationToken))
                        await WriteAsync(new(Event: piece));
                    break;
                case (null, { Model: not null } texts, null, null) when IsWhole(texts.Texts):
                    var reply = await server.EmbedAsync(texts, cancellationToken);
                    foreach (var vector in reply.Vectors)
                        await WriteAsync(new(Vector: vector));
                    await WriteAsync(new(Tokens: reply.Tokens) { Truncated = reply.Truncated });
                    break;
                case (null, null, null, { } chat) when IsWhole(chat):
                    await WriteAsync(new(Tokens: await server.CountAsync(chat, cancellationToken) ?? 0));
                    break;
                case (null, null, { } model, null):
                    await server.UnloadAsync(model, cancellationToken);
                    await WriteAsync(new(Tokens: 0));
                    break;
                default:
                    throw ApiErrors.Unsupported("model", "The machine that has this model does not understand the request.");
            }
        }
        catch (Exception fault) when (fault is ApiException or ServerException)
        {
            await WriteAsync(new(Fault: RelayFault.Of(fault)));
        }

        async ValueTask WriteAsync(RelayLine line)
        {
            buffer.ResetWrittenCount();
            json.Reset();
            JsonSerializer.Serialize(json, line, RelayJson.Replies);
            buffer.Write("\n"u8);
            await response.WriteAsync(buffer.WrittenMemory, cancellationToken);
            await response.FlushAsync(cancellationToken);
        }
    }

    internal static ApiException TooLarge() => ApiErrors.Invalid(null, $"The request is too large for a joined machine. The limit is {MaxRequestBytes >> 20} MiB.");

    private static async Task<RelayCall?> ReadAsync(Stream request, CancellationToken cancellationToken)
    {
        var body = new ArrayBufferWriter<byte>();
        while (await request.ReadAsync(body.GetMemory(4096), cancellationToken) is > 0 and var count)
            body.Advance(body.WrittenCount + count <= MaxRequestBytes ? count : throw TooLarge());
        try
        {
            return JsonSerializer.Deserialize<RelayCall>(body.WrittenSpan, RelayJson.Calls);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The serializer checks neither missing fields nor the items of lists.</summary>
    private static bool IsWhole(ServerRequest request) =>
        request is { Model: not null, TokenBound: > 0 } and ({ Continues: false } or { Prompt: null, Messages: [.., { Role: "assistant" }] })
        && IsWhole(request.Stops) && IsWhole(request.Tools) && request.Messages.All(message => message is { Role: not null } && IsWhole(message.Texts)
            && message.Texts.Count == message.Images.Count + 1 && message.Calls.All(call => call is (not null, not null, not null)));

    private static bool IsWhole(IReadOnlyList<string>? texts) => texts is not null && texts.All(text => text is not null);
}
