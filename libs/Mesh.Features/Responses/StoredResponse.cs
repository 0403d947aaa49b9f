using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Features.Responses;

/// <summary>A response that can be read again and gone on from. It does not hold those before it, only their ids: so deleting one deletes what it said.</summary>
/// <param name="Owner">The name in its user's id; null for the local user. Nobody else may know of it.</param>
/// <param name="Before">The responses it goes on from, oldest first.</param>
/// <param name="Input">The items that were sent for it.</param>
/// <param name="Response">As the client got it.</param>
public sealed record StoredResponse(string? Owner, IReadOnlyList<string> Before, IReadOnlyList<JsonElement> Input, JsonElement Response)
{
    /// <summary>The items of its answer.</summary>
    public IEnumerable<JsonElement> Output => Response.GetProperty("output").EnumerateArray();

    /// <summary>The images of <see cref="Input"/> that are stored apart from it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<StoredImage>? Images { get; init; }

    /// <summary>Tells the key that made it from another of the same name. Null without a key, and before data format 21.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? KeyFingerprint { get; init; }

    public IEnumerable<StoredImage> ImagesOf(int item) => Images?.Where(image => image.Item == item) ?? [];
}

/// <param name="Item">The index of its item in the input.</param>
/// <param name="Index">Among the images of that item. Its files count down from -1.</param>
/// <param name="Length">The bytes of its JSON string.</param>
public sealed record StoredImage(int Item, int Index, int Length);
