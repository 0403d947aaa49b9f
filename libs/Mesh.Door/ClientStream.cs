using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Governance.Http.Doors;

namespace Mesh.Door;

/// <summary>Sends whole events to a door's client, and can end them with the error event of the API that was asked.</summary>
internal sealed class ClientStream(Stream client, PathString path, CancellationToken aborted)
{
    private static readonly JsonSerializerOptions Json = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The Responses API numbers its events, and repeats the response in the last one.</summary>
    private byte[]? _created;
    private int _namedEvents;

    private static ReadOnlySpan<byte> Created => "event: response.created\ndata: "u8;

    public ValueTask SendAsync(ReadOnlyMemory<byte> events)
    {
        if (_namedEvents == 0 && events.Span.StartsWith(Created))
            _created = events.Span[Created.Length..events.Span.IndexOf("\n\n"u8)].ToArray();
        if (_created is not null)
            _namedEvents += events.Span.Count("\ndata: "u8);
        return client.WriteAsync(events, aborted);
    }

    public ValueTask FailAsync(string message) => client.WriteAsync(Encoding.UTF8.GetBytes(EventOf(message)), aborted);

    private string EventOf(string message)
    {
        const string code = DoorErrors.Unreachable, type = "server_error";
        const int status = StatusCodes.Status503ServiceUnavailable;
        var body = DoorErrors.BodyOf(path, status, code, message);
        if (Asks("/api"))
            return JsonSerializer.Serialize(body, Json) + "\n";
        if (Asks("/v1/messages"))
            return Event("error", body);
        if (Asks("/completion", "/completions", "/infill"))
            return Event(null, new { error = new { code = status, message, type } });
        if (!Asks("/v1/responses", "/responses"))
            return Event(null, body);
        var error = new { message, type, param = (string?)null, code };
        if (_created is null)
            return Event("error", new { type = "error", sequence_number = 0, code, message, error.param, error });
        var response = JsonNode.Parse(_created)!["response"]!;
        (response["status"], response["store"]) = ("failed", false);
        response["error"] = new JsonObject { ["code"] = code, ["message"] = message };
        return Event("response.failed", new { type = "response.failed", sequence_number = _namedEvents, response });
    }

    private bool Asks(params PathString[] paths) => Array.Exists(paths, path.StartsWithSegments);

    private static string Event(string? name, object data) =>
        (name is null ? "" : $"event: {name}\n") + $"data: {JsonSerializer.Serialize(data, Json)}\n\n";
}
