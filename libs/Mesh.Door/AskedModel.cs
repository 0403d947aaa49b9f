using System.Text;
using System.Text.Json;

namespace Mesh.Door;

/// <summary>Finds the name of the model in a request of any API, where the router would look for it.</summary>
internal static class AskedModel
{
    private const int MaxNameBytes = 2048;

    /// <returns>Null: it names none.</returns>
    public static string? Of(HttpRequest request, ReadOnlySpan<byte> body)
    {
        if (request.Path.StartsWithSegments("/v1/models", out var rest) && rest.Value?.Trim('/') is { Length: > 0 } name)
            return name.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
        if (body.IsEmpty)
            return request.Query["model"] is [{ Length: > 0 } asked] ? asked : null;
        // Ollama ignores the case of fields, and has an older name for this one.
        return request.Path.StartsWithSegments("/api")
            ? Field(body, "model"u8, ignoresCase: true) ?? Field(body, "name"u8, ignoresCase: true)
            : Field(body, "model"u8, ignoresCase: false);
    }

    private static string? Field(ReadOnlySpan<byte> body, ReadOnlySpan<byte> name, bool ignoresCase)
    {
        var json = new Utf8JsonReader(body.StartsWith(Encoding.UTF8.Preamble) ? body[Encoding.UTF8.Preamble.Length..] : body);
        string? found = null;
        try
        {
            for (json.Read(); json.Read() && json.TokenType == JsonTokenType.PropertyName; json.Skip())
            {
                var isIt = json.ValueTextEquals(name) || (ignoresCase && Ascii.EqualsIgnoreCase(json.ValueSpan, name));
                if (json.Read() && isIt)
                    found = json is { TokenType: JsonTokenType.String, ValueSpan.Length: > 0 and <= MaxNameBytes } ? json.GetString() : null;
            }
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            // The router says what is wrong with it.
        }
        return found;
    }
}
