using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Mesh.Contracts.Documents;

/// <summary>OpenAI's filter on the attributes of files. A file without the key passes only <c>ne</c> and <c>nin</c>.</summary>
public sealed class AttributeFilter
{
    private const int MaxTerms = 1000;

    private readonly string _type, _key;
    private readonly IReadOnlyList<Value> _values;
    private readonly IReadOnlyList<AttributeFilter> _parts;

    private AttributeFilter(string type, string key, Value[] values, AttributeFilter[] parts) =>
        (_type, _key, _values, _parts) = (type, key, values, parts);

    public static AttributeFilter Read(JsonFields filter)
    {
        var terms = 0;
        return Parse(filter);

        AttributeFilter Parse(JsonFields one)
        {
            var type = one.Name("type", "and", "or", "eq", "ne", "gt", "gte", "lt", "lte", "in", "nin")
                ?? throw ApiErrors.Missing(one.Path("type"));
            var field = type is "and" or "or" ? "filters" : "value";
            JsonElement[] items = !one.TryGet(field, out var value) ? throw ApiErrors.Missing(one.Path(field))
                : type is "and" or "or" or "in" or "nin" ? [.. one.Array(field, MaxTerms)!.Value.EnumerateArray()] : [value];
            if ((terms += items.Length) > MaxTerms)
                throw ApiErrors.Invalid(one.Path(field), $"Invalid '{one.Path(field)}': a filter can have at most {MaxTerms} terms.");
            return field == "value"
                ? new(type, one.RequiredText("key", 256), [.. items.Select(item => Value.Of(item, one.Path(field)))], [])
                : new(type, "", [], [.. items.Select((item, i) => Parse(one.Within(item, one.Path($"filters[{i}]"))))]);
        }
    }

    /// <summary>What an attribute may be: a string, a number or a boolean.</summary>
    public static object ValueOf(JsonElement value, string path) => value.ValueKind switch
    {
        JsonValueKind.String => JsonFields.TextOf(value, path),
        JsonValueKind.Number when value.GetDouble() is var number && double.IsFinite(number) => number,
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        _ => throw ApiErrors.WrongType(path, "a string, a number or a boolean", JsonFields.Kind(value)),
    };

    /// <param name="attributes">An object.</param>
    public bool Matches(JsonElement attributes)
    {
        if (_type is "and" or "or")
            return _type == "and" ? _parts.All(part => part.Matches(attributes)) : _parts.Any(part => part.Matches(attributes));
        var value = attributes.TryGetProperty(_key, out var found) ? Value.Of(found, _key) : default;
        if (_type is "eq" or "in" or "ne" or "nin")
            return _values.Contains(value) == (_type is "eq" or "in");
        var order = value.CompareTo(_values[0]);
        return _type switch { "gt" => order > 0, "gte" => order >= 0, "lt" => order < 0, _ => order <= 0 };
    }

    /// <summary>One of the three is set. None is for a missing attribute.</summary>
    private readonly record struct Value(string? Text, double? Number, bool? Truth)
    {
        public static Value Of(JsonElement element, string path)
        {
            var value = ValueOf(element, path);
            return new(value as string, value as double?, value as bool?);
        }

        /// <returns>Null: they are not both texts or both numbers.</returns>
        public int? CompareTo(Value other) => Text is not null && other.Text is not null ? string.CompareOrdinal(Text, other.Text)
            : other.Number is { } number ? Number?.CompareTo(number) : null;
    }
}
