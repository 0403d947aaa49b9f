using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Mesh.Contracts.Texts;

/// <summary>
/// The JSON of a file that a person may have edited. Comments and trailing commas are read.
/// A null is refused wherever the type allows none, and in lists and maps.
/// </summary>
public static class JsonFile
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Tolerant = [];

    public static JsonDocumentOptions Syntax { get; } = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <returns>Null where the whole text is <c>null</c>.</returns>
    /// <exception cref="JsonException"><see cref="JsonFault"/> puts it into words.</exception>
    public static T? Parse<T>(string text, JsonSerializerOptions options)
    {
        options = Tolerant.GetValue(options, MakeTolerant);
        // Before any constructor sees a null.
        using (var document = JsonDocument.Parse(text, Syntax))
            RefuseNulls(document.RootElement, options.GetTypeInfo(typeof(T)), "");
        return JsonSerializer.Deserialize<T>(text, options);
    }

    private static JsonSerializerOptions MakeTolerant(JsonSerializerOptions strict)
    {
        var options = new JsonSerializerOptions(strict) { ReadCommentHandling = Syntax.CommentHandling, AllowTrailingCommas = Syntax.AllowTrailingCommas };
        options.MakeReadOnly(populateMissingResolver: true);
        return options;
    }

    private static void RefuseNulls(JsonElement value, JsonTypeInfo type, string path)
    {
        if (value.ValueKind == JsonValueKind.Array && type.Kind == JsonTypeInfoKind.Enumerable)
            foreach (var (index, item) in value.EnumerateArray().Index())
                Check(item, type.ElementType!, $"{path}[{index}]", mayBeNull: false);
        if (value.ValueKind != JsonValueKind.Object)
            return;
        var comparison = type.Options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        foreach (var field in value.EnumerateObject())
        {
            var name = NameOf(field);
            if (type.Kind == JsonTypeInfoKind.Dictionary)
                Check(field.Value, type.ElementType!, $"{path}.{name}", mayBeNull: false);
            else if (type.Properties.FirstOrDefault(p => p.Get is not null && p.Name.Equals(name, comparison)) is { } known)
                Check(field.Value, known.PropertyType, $"{path}.{name}", known.IsGetNullable);
        }

        void Check(JsonElement inner, Type of, string at, bool mayBeNull)
        {
            if (inner.ValueKind == JsonValueKind.Null && !mayBeNull)
                throw new JsonException($"'{at.TrimStart('.')}' is null; it must have a value.");
            if (inner.ValueKind is JsonValueKind.Array or JsonValueKind.Object && type.Options.TryGetTypeInfo(of, out var info))
                RefuseNulls(inner, info, at);
        }
    }

    private static string NameOf(JsonProperty field)
    {
        try
        {
            return field.Name;
        }
        catch (InvalidOperationException fault)
        {
            throw new JsonException("a field name contains an unpaired surrogate.", fault);
        }
    }
}
