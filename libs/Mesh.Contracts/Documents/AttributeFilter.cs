using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Mesh.Contracts.Documents;

/// <summary>OpenAI's filter on the attributes of files. A file without the key passes only <c>ne</c> and <c>nin</c>.</summary>
public sealed class AttributeFilter
{
    private const int MaxTerms = 1000;

    private readonly Func<JsonElement, bool> _matches;

    private AttributeFilter(Func<JsonElement, bool> matches) => _matches = matches;

    public static AttributeFilter Read(JsonFields filter)
    {
        var terms = 0;
        return new(Parse(filter));

        Func<JsonElement, bool> Parse(JsonFields one)
        {
            var type = one.Name("type", "and", "or", "eq", "ne", "gt", "gte", "lt", "lte", "in", "nin")
                ?? throw ApiErrors.Missing(one.Path("type"));
            var field = type is "and" or "or" ? "filters" : "value";
            JsonElement[] items = !one.TryGet(field, out var value) ? throw ApiErrors.Missing(one.Path(field))
                : type is "and" or "or" or "in" or "nin" ? [.. one.Array(field, MaxTerms)!.Value.EnumerateArray()] : [value];
            if ((terms += items.Length) > MaxTerms)
                throw ApiErrors.Invalid(one.Path(field), $"Invalid '{one.Path(field)}': a filter can have at most {MaxTerms} terms.");
            if (field == "value")
                return Comparison(type, one.RequiredText("key", 256), [.. items.Select(item => ValueOf(item, one.Path(field)))]);
            var parts = items.Select((item, i) => Parse(one.Within(item, one.Path($"filters[{i}]")))).ToArray();
            return type == "and" ? attributes => parts.All(part => part(attributes)) : attributes => parts.Any(part => part(attributes));
        }
    }

    /// <summary>What an attribute may be: a string, a number or a boolean.</summary>
    public static IComparable ValueOf(JsonElement value, string path) => value.ValueKind switch
    {
        JsonValueKind.String => JsonFields.TextOf(value, path),
        JsonValueKind.Number when value.GetDouble() is var number && double.IsFinite(number) => number,
        JsonValueKind.True or JsonValueKind.False => value.GetBoolean(),
        _ => throw ApiErrors.WrongType(path, "a string, a number or a boolean", JsonFields.Kind(value)),
    };

    /// <param name="attributes">An object.</param>
    public bool Matches(JsonElement attributes) => _matches(attributes);

    private static Func<JsonElement, bool> Comparison(string type, string key, HashSet<IComparable> wanted) => attributes =>
    {
        var value = attributes.TryGetProperty(key, out var found) ? ValueOf(found, key) : null;
        if (type is "eq" or "in" or "ne" or "nin")
            return (value is not null && wanted.Contains(value)) == (type is "eq" or "in");
        var limit = wanted.First();
        int? order = value?.GetType() != limit.GetType() ? null : value is string text ? string.CompareOrdinal(text, (string)limit)
            : value.CompareTo(limit);
        return type switch { "gt" => order > 0, "gte" => order >= 0, "lt" => order < 0, _ => order <= 0 };
    };
}
