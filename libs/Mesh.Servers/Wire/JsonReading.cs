using System.Text.Json;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Wire;

/// <summary>Reads replies in which any field may be missing. A missing field is an undefined element.</summary>
internal static class JsonReading
{
    public static JsonElement At(this JsonElement owner, string name) => owner.ValueKind == JsonValueKind.Object && owner.TryGetProperty(name, out var value) ? value : default;

    public static bool Exists(this JsonElement value) => value.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    public static string Text(this JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    /// <summary>For a part of the answer, which must not get lost because it has another type.</summary>
    public static string StrictText(this JsonElement value) => value.Exists() ? value.GetString()! : "";

    public static bool? Flag(this JsonElement value) => value.ValueKind is JsonValueKind.True or JsonValueKind.False ? value.GetBoolean() : null;

    public static long Long(this JsonElement value) => value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out var number) ? number : 0;

    public static int Int(this JsonElement value) => int.CreateSaturating(value.Long());

    public static IEnumerable<JsonElement> Items(this JsonElement value) => value.Exists() ? value.EnumerateArray() : Enumerable.Empty<JsonElement>();

    public static JsonElement First(this JsonElement value) => value.ValueKind == JsonValueKind.Array && value.GetArrayLength() > 0 ? value[0] : default;

    public static bool Has(this JsonElement list, string text) => list.ValueKind == JsonValueKind.Array && list.Items().Any(item => item.Text() == text);

    /// <summary>Ollama writes an empty list as null.</summary>
    public static IEnumerable<JsonElement> Models(this JsonElement list) =>
        list.ValueKind is JsonValueKind.Array or JsonValueKind.Null ? list.Items().Take(ServerListing.MaxModels) : throw new ServerException("It sent no list of models.");

    public static float[] Vector(this JsonElement list) => [.. list.Items().Select(number => number.GetSingle())];
}
