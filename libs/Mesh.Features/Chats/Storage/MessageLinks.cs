using System.Text.Json;

namespace Mesh.Features.Chats.Storage;

/// <summary>What a stored message refers to.</summary>
/// <param name="Added">The change that made it.</param>
/// <param name="Follows">Of an answer, the key of the message before it.</param>
/// <param name="Answers">The ids of its completion and of its detached answer, where it names them.</param>
public sealed record MessageLinks(string Key, long Added, string? Follows, string[] Answers)
{
    private const int MaxId = 128;

    public static MessageLinks Read(string key, long added, string json)
    {
        using var message = JsonDocument.Parse(json);
        return new(key, added, Text("role") == "assistant" ? Text("parent") : null, [.. new[] { Text("id"), Text("response") }.OfType<string>()]);

        string? Text(string name) => message.RootElement.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            && value.GetString() is { Length: <= MaxId } text ? text : null;
    }
}
