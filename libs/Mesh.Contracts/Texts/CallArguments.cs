using System.Text.Json;

namespace Mesh.Contracts.Texts;

/// <summary>The arguments of a function call, as UTF-8.</summary>
public static class CallArguments
{
    /// <summary>Whether they are one JSON object and nothing more. A token limit may have cut them short, and another server may send anything.</summary>
    public static bool AreWhole(ReadOnlySpan<byte> arguments)
    {
        try
        {
            var reader = new Utf8JsonReader(arguments);
            return reader.Read() && reader.TokenType == JsonTokenType.StartObject && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
