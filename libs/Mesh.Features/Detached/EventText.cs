using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;

namespace Mesh.Features.Detached;

/// <summary>Reads and writes single server-sent events whose data is one line of JSON.</summary>
public static class EventText
{
    private static readonly byte[] MemoryField = Encoding.UTF8.GetBytes($"\"{MemoryNotes.Used}\":");

    /// <summary>An event repeats a request's tools, a few levels deeper than the request had them.</summary>
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 128 };

    public static JsonNode DataOf(byte[] text) => JsonNode.Parse(text.AsSpan(DataStart(text)), documentOptions: Options)!;

    /// <summary>Null: the event is no chunk of a chat completion.</summary>
    public static string? CompletionOf(byte[] text) => text.AsSpan().StartsWith("data: {\"id\":"u8) ? (string?)DataOf(text)["id"] : null;

    /// <param name="name">Null: the event has none.</param>
    public static byte[] Of(string? name, JsonNode data) => Join(Encoding.UTF8.GetBytes(name is null ? "data: " : $"event: {name}\ndata: "), data);

    /// <summary>A batch as it is stored. It does not name the memories that the answer used, since that copy would outlive their deletion.</summary>
    public static string Pack(IEnumerable<byte[]> events) => string.Concat(events.Select(one => Encoding.UTF8.GetString(WithoutMemories(one))));

    public static IEnumerable<byte[]> Unpack(string batch) =>
        batch.Split("\n\n", StringSplitOptions.RemoveEmptyEntries).Select(one => Encoding.UTF8.GetBytes(one + "\n\n"));

    private static byte[] WithoutMemories(byte[] text)
    {
        if (text.AsSpan().IndexOf(MemoryField) < 0)
            return text;
        var data = DataOf(text);
        return (data["response"] ?? data)["mesh"] is JsonObject mesh && mesh.Remove(MemoryNotes.Used) ? Join(text.AsSpan(0, DataStart(text)), data) : text;
    }

    private static int DataStart(byte[] text) => text.AsSpan().IndexOf("data: "u8) + "data: ".Length;

    private static byte[] Join(ReadOnlySpan<byte> head, JsonNode data)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using (var json = Writers.Create(bytes))
            data.WriteTo(json);
        return [.. head, .. bytes.WrittenSpan, .. "\n\n"u8];
    }
}
