using System.Buffers;
using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Router.Api.Protocols.LlamaServer;

/// <summary>llama-server's <c>response_fields</c>: the only fields that an answer has. A path such as <c>timings/prompt_n</c> becomes a field of that name.</summary>
internal sealed class ResponseFields(IReadOnlyList<string> paths)
{
    private const string Name = "response_fields";
    private const int MaxPaths = 256;

    /// <returns>Null where the request names none.</returns>
    public static ResponseFields? Read(in JsonFields body) =>
        body.Array(Name, MaxPaths)?.EnumerateArray().Select(path => JsonFields.TextOf(path, Name)).Distinct().ToList() is { Count: > 0 } named ? new(named) : null;

    /// <summary>A path that the answer does not have is left out.</summary>
    /// <param name="writeAll">Writes the object with all its fields.</param>
    public void Write(Utf8JsonWriter json, Action<Utf8JsonWriter> writeAll)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
            writeAll(writer);
        using var all = JsonDocument.Parse(buffer.WrittenMemory);
        json.WriteStartObject();
        foreach (var path in paths)
            if (path.Split('/').Aggregate((JsonElement?)all.RootElement, Child) is { } value)
            {
                json.WritePropertyName(path);
                value.WriteTo(json);
            }
        json.WriteEndObject();
    }

    private static JsonElement? Child(JsonElement? parent, string name) =>
        parent is { ValueKind: JsonValueKind.Object } known && known.TryGetProperty(name, out var child) ? child : null;
}
