using System.Buffers;
using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;
using Mesh.Features.Images;
using Mesh.Features.Responses;

namespace Router.Api.Protocols.OpenAI.Responses;

/// <summary>Takes the base64 of images and files out of an item's JSON, where an empty string remains, and puts it back.</summary>
internal static class ItemImages
{
    private const int MaxInlineBytes = 1024;

    private static readonly byte[] Note = [.. """{"type":"input_text","text":"\n[An image is left out here: it is no longer stored.]\n"}"""u8];

    /// <param name="json">See <see cref="SentImage.Json"/>.</param>
    public static bool IsTakenOut(ReadOnlySpan<byte> json) => json.Length > MaxInlineBytes && !IsUrl(json);

    /// <inheritdoc cref="IsTakenOut"/>
    public static bool IsUrl(ReadOnlySpan<byte> json) => ImageText.IsUrl(json[1..]);

    /// <summary>
    /// Gives each part its <see cref="StoredImage.Index"/>. Files count down from -1, so images have the same index with and without them.
    /// </summary>
    public static IEnumerable<(int Index, T Part)> Numbered<T>(IEnumerable<T> parts, Func<T, bool> isFile)
    {
        var (images, files) = (0, 0);
        foreach (var part in parts)
            yield return (isFile(part) ? --files : images++, part);
    }

    public static JsonElement Without(JsonElement item) =>
        Replace(item, (_, text) => IsTakenOut(JsonMarshal.GetRawUtf8Value(text)) ? [.. "\"\""u8] : null) is { } json ? JsonElement.Parse(json.WrittenSpan) : item;

    /// <summary>The item with a text in place of each of these images. A file stays, and is empty.</summary>
    public static JsonElement WithNotes(JsonElement item, IEnumerable<StoredImage> gone) =>
        gone.Select(image => image.Index).Where(index => index >= 0).ToHashSet() is { Count: > 0 } places
        && Replace(item, (index, _) => places.Contains(index) ? Note : null, wholePart: true) is { } json
            ? JsonElement.Parse(json.WrittenSpan)
            : item;

    /// <summary>Whether the item came from <see cref="WithNotes"/> and lacks an image.</summary>
    public static bool HasNote(JsonElement item) => item.ValueKind == JsonValueKind.Object && JsonMarshal.GetRawUtf8Value(item).IndexOf(Note) >= 0;

    /// <param name="images">JSON strings, by their index among the item's images.</param>
    public static void Write(Utf8JsonWriter json, JsonElement item, IReadOnlyDictionary<int, byte[]> images)
    {
        // An image that was fetched is listed by its URL.
        if (images.Count > 0 && Replace(item, (index, text) => text.ValueEquals("") ? images.GetValueOrDefault(index) : null) is { } whole)
            json.WriteRawValue(whole.WrittenSpan, skipInputValidation: true);
        else
            item.WriteTo(json);
    }

    /// <returns>Null where nothing was replaced.</returns>
    private static ArrayBufferWriter<byte>? Replace(JsonElement item, Func<int, JsonElement, byte[]?> replacement, bool wholePart = false)
    {
        var fields = new JsonFields(item);
        if (!fields.TryGet(fields.Text("type") is null or "message" ? "content" : "output", out var parts) || parts.ValueKind != JsonValueKind.Array)
            return null;
        ArrayBufferWriter<byte>? json = null;
        var rest = JsonMarshal.GetRawUtf8Value(item);
        foreach (var (index, part) in Numbered(
            parts.EnumerateArray().Where(part => SentImage.IsImage(AgentParts.TypeOf(part)) || IsFile(part)), IsFile))
        {
            var (owner, name) = index < 0 ? SentFile.FieldOf(new(part)) : SentImage.FieldOf(new(part));
            if (!owner.TryGet(name, out var text) || text.ValueKind != JsonValueKind.String || replacement(index, text) is not { } other)
                continue;
            var old = JsonMarshal.GetRawUtf8Value(wholePart ? part : text);
            _ = rest.Overlaps(old, out var start);
            (json ??= new()).Write(rest[..start]);
            json.Write(other);
            rest = rest[(start + old.Length)..];
        }
        json?.Write(rest);
        return json;

        static bool IsFile(JsonElement part) => SentFile.IsFile(AgentParts.TypeOf(part));
    }
}
