using System.Runtime.InteropServices;
using System.Text.Json;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Turns;

/// <summary>An image as a request has it: base64, a data URL or the URL of a file. Nothing in it is checked, because a model without a projector ignores it.</summary>
public sealed class SentImage(string path, ReadOnlyMemory<byte> json) : ImageSource(path)
{
    /// <summary>A JSON string in UTF-8, with its quotes and escapes.</summary>
    public ReadOnlyMemory<byte> Json { get; } = json;

    /// <summary>Set once it is loaded. The parts of a question are planned one by one, and all must get the same file.</summary>
    public ImageFile? File { get; set; }

    public static bool IsImage(string? type) => type is "image" or "image_url" or "input_image";

    /// <summary>It outlives the value's document.</summary>
    public static ImageSource Of(JsonElement value, string path) => value.ValueKind == JsonValueKind.String
        ? new SentImage(path, JsonMarshal.GetRawUtf8Value(value).ToArray())
        : new InvalidImage(path, $"Expected a string with base64, a data URL or a URL, but got {JsonFields.Kind(value)} instead.");

    /// <summary>Of a content part of OpenAI's or a block of Anthropic's.</summary>
    public static ImageSource OfPart(in JsonFields part)
    {
        var (owner, name) = FieldOf(part);
        if (!owner.HasSome(name) && owner.HasSome("file_id"))
            return new InvalidImage(owner.Path("file_id"), "The mesh reads no uploaded files as images. Send the image itself, as base64.");
        return owner.TryGet(name, out var value) ? Of(value, owner.Path(name)) : new InvalidImage(owner.Path(name), "The field is missing.");
    }

    /// <summary>Chat has it beside the URL, and Responses in the part. An unknown value is ignored.</summary>
    public static ImageDetail DetailOf(in JsonFields part) =>
        !(FieldOf(part).Owner.TryGet("detail", out var detail) || part.TryGet("detail", out detail)) ? ImageDetail.Auto
        : Is(detail, "\"low\""u8) ? ImageDetail.Low
        : Is(detail, "\"high\""u8) || Is(detail, "\"original\""u8) ? ImageDetail.High
        : ImageDetail.Auto;

    /// <summary>Where such a part should have its image.</summary>
    public static (JsonFields Owner, string Name) FieldOf(in JsonFields part)
    {
        var name = part.Text("type") == "image" && !part.Has("image_url") ? "source" : "image_url";
        // Clients pass on the blocks of an MCP tool's result as they are.
        if (name == "source" && !part.Has(name) && part.Has("data"))
            return (part, "data");
        if (!part.TryGet(name, out var value) || value.ValueKind != JsonValueKind.Object)
            return (part, name);
        var inner = part.Within(value, part.Path(name));
        return (inner, name == "source" && !inner.HasSome("url") ? "data" : "url");
    }

    /// <summary>Decoding the value would throw for one that is no valid text.</summary>
    private static bool Is(JsonElement value, ReadOnlySpan<byte> json) => JsonMarshal.GetRawUtf8Value(value).SequenceEqual(json);
}

/// <summary>An image that the request gives wrongly. Only a model that sees refuses it for that.</summary>
public sealed class InvalidImage(string path, string reason) : ImageSource(path)
{
    /// <summary>In whole sentences.</summary>
    public string Reason { get; } = reason;
}
