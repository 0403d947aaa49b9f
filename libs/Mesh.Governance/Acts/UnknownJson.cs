using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Mesh.Contracts.Texts;
using Mesh.Ensemble;

namespace Mesh.Governance.Acts;

/// <summary>Tells JSON that a newer release may have written from JSON that is only wrong. Ask it after the serializer has refused the JSON.</summary>
public static class UnknownJson
{
    private const int MaxShown = 64;

    /// <returns>The first field, kind or named value that the type does not have, as <c>the field 'x'</c>; null if there is none.</returns>
    public static string? In(string json, JsonTypeInfo type)
    {
        try
        {
            return In(JsonElement.Parse(json, JsonFile.Syntax), type);
        }
        catch (Exception fault) when (fault is JsonException or InvalidOperationException)
        {
            return null;   // not JSON, or half of a surrogate pair
        }
    }

    /// <summary>For messages. The name is somebody else's text.</summary>
    internal static string Named(string what, string name) => $"the {what} '{string.Concat(name.EnumerateRunes().Take(MaxShown))}'";

    private static string? In(JsonElement json, JsonTypeInfo type) => (json.ValueKind, type.Kind) switch
    {
        (JsonValueKind.Object, _) when type.Type == typeof(EnsembleSettings) =>
            First(json.EnumerateObject().Select(field => EnsembleSetting.Find(field.Name) is null ? Named("setting", field.Name) : null)),
        (JsonValueKind.String, _) when (Nullable.GetUnderlyingType(type.Type) ?? type.Type) is { IsEnum: true } named =>
            Enum.GetNames(named).Any(name => json.ValueEquals(JsonNamingPolicy.SnakeCaseLower.ConvertName(name))) ? null : Named("value", json.GetString()!),
        (JsonValueKind.Array, JsonTypeInfoKind.Enumerable) => First(json.EnumerateArray().Select(item => In(item, type, type.ElementType!))),
        (JsonValueKind.Object, JsonTypeInfoKind.Dictionary) => First(json.EnumerateObject().Select(field => In(field.Value, type, type.ElementType!))),
        (JsonValueKind.Object, JsonTypeInfoKind.Object) => type.PolymorphismOptions is { } kinds ? InKind(json, type, kinds) : InFields(json, type, null),
        _ => null,
    };

    private static string? In(JsonElement json, JsonTypeInfo outer, Type type) => outer.Options.TryGetTypeInfo(type, out var info) ? In(json, info) : null;

    private static string? InKind(JsonElement json, JsonTypeInfo type, JsonPolymorphismOptions kinds)
    {
        if (!json.TryGetProperty(kinds.TypeDiscriminatorPropertyName, out var kind) || kind.ValueKind != JsonValueKind.String)
            return null;
        return kinds.DerivedTypes.FirstOrDefault(derived => kind.ValueEquals(derived.TypeDiscriminator as string)).DerivedType is { } known
            ? InFields(json, type.Options.GetTypeInfo(known), kinds.TypeDiscriminatorPropertyName)
            : Named("kind", kind.GetString()!);
    }

    private static string? InFields(JsonElement json, JsonTypeInfo type, string? discriminator) => First(json.EnumerateObject().Select(field =>
        type.Properties.FirstOrDefault(property => field.NameEquals(property.Name)) is { } known ? In(field.Value, type, known.PropertyType)
        : field.Name != discriminator && type.Options.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow ? Named("field", field.Name)
        : null));

    private static string? First(IEnumerable<string?> found) => found.FirstOrDefault(one => one is not null);
}
