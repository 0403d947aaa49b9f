using System.Text;
using System.Text.Json;

namespace Router.Api.Http.Json;

/// <summary>
/// Finds the images and files of a body that is over the limit for text. It builds no document, which could take many times the body's
/// size.
/// </summary>
internal static class BodyImages
{
    /// <summary>Whether an image or a file may have begun in the first bytes of a body.</summary>
    public static bool MayBeginIn(ReadOnlySpan<byte> start)
    {
        var reader = new Utf8JsonReader(start, isFinalBlock: false, default);
        try
        {
            while (reader.Read())
                if (reader.TokenType == JsonTokenType.PropertyName && (IsList(ref reader) || IsSource(ref reader) || Is(ref reader, "file_data"u8)))
                    return true;
            return false;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <summary>The bytes of the strings that stand where the APIs have images and files. No reader takes a string there as text.</summary>
    /// <exception cref="JsonException">The body is no JSON.</exception>
    public static long Measure(ReadOnlySpan<byte> body, int maxDepth)
    {
        var reader = new Utf8JsonReader(body, new() { MaxDepth = maxDepth });
        try
        {
            reader.Read();
            return Within(ref reader);
        }
        catch (InvalidOperationException)   // half a surrogate pair
        {
            return 0;
        }
    }

    /// <summary>Of the body, a message, a part, or an array of them.</summary>
    private static long Within(ref Utf8JsonReader reader)
    {
        var (bytes, source, document, isImage) = (0L, 0L, 0L, false);
        if (reader.TokenType == JsonTokenType.StartArray)
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                bytes += Within(ref reader);
        else if (reader.TokenType == JsonTokenType.StartObject)
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                var name = reader;
                reader.Read();
                if (name.ValueTextEquals("type"u8))
                    isImage = reader.TokenType == JsonTokenType.String && (Is(ref reader, "image"u8) || Is(ref reader, "image_url"u8) || Is(ref reader, "input_image"u8));
                else if (IsList(ref name) || Is(ref name, "file_data"u8))
                    bytes += Strings(ref reader);
                else if (IsSource(ref name))
                    (document, source) = (document + Base64In(reader), source + Strings(ref reader));
                else if (HoldsParts(ref name))
                    bytes += Within(ref reader);
                reader.Skip();
            }
        return bytes + (isImage ? source : document);
    }

    /// <summary>Of the source of Anthropic's document. One that is text counts as text.</summary>
    private static long Base64In(Utf8JsonReader reader)
    {
        var (bytes, isBase64) = (0L, false);
        if (reader.TokenType == JsonTokenType.StartObject)
            while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
            {
                var name = reader;
                reader.Read();
                if (name.ValueTextEquals("type"u8))
                    isBase64 = Is(ref name, "type"u8) && reader.ValueSpan.SequenceEqual("base64"u8);
                else if (Is(ref name, "data"u8))
                    bytes += Strings(ref reader);
                reader.Skip();
            }
        return isBase64 ? bytes : 0;
    }

    /// <summary>Of a string, or of all strings in an array or object.</summary>
    private static long Strings(ref Utf8JsonReader reader)
    {
        if (reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
            return reader.TokenType == JsonTokenType.String ? reader.ValueSpan.Length : 0;
        var (bytes, depth) = (0L, reader.CurrentDepth);
        while (reader.Read() && reader.CurrentDepth > depth)
            bytes += Strings(ref reader);
        return bytes;
    }

    private static bool HoldsParts(ref Utf8JsonReader name) => name.CurrentDepth == 1
        ? Is(ref name, "messages"u8) || Is(ref name, "input"u8) || Is(ref name, "prompt"u8) || Is(ref name, "system"u8)
        : Is(ref name, "content"u8) || Is(ref name, "output"u8) || Is(ref name, "file"u8);

    private static bool IsList(ref Utf8JsonReader name) => Is(ref name, "images"u8) || Is(ref name, "multimodal_data"u8);

    private static bool IsSource(ref Utf8JsonReader name) => Is(ref name, "image_url"u8) || Is(ref name, "source"u8);

    /// <summary>Ollama's names match in upper and lower case.</summary>
    private static bool Is(ref Utf8JsonReader reader, ReadOnlySpan<byte> text) => Ascii.EqualsIgnoreCase(reader.ValueSpan, text);
}
