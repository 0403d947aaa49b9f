using System.Globalization;
using System.Text.Json.Nodes;

namespace Mesh.Testing.Released;

/// <summary>Compares JSON schemas. A request must accept all that it did; a response must keep its fields and their types.</summary>
internal sealed class SchemaComparison(bool isRequest)
{
    private static readonly string[] LowerBounds = ["minimum", "exclusiveMinimum", "minLength", "minItems", "minProperties"];
    private static readonly string[] UpperBounds = ["maximum", "exclusiveMaximum", "maxLength", "maxItems", "maxProperties"];
    private static readonly string[] Exact = ["pattern", "format", "const", "multipleOf", "uniqueItems"];
    private static readonly string[] AllTypes = ["array", "boolean", "integer", "null", "number", "object", "string"];

    private readonly JsonObject _anything = [];
    private readonly Dictionary<(JsonObject, JsonObject), string[]> _compared = [];

    /// <returns>Each break as the path below this schema, a colon and what happened.</returns>
    public string[] Breaks(JsonNode? released, JsonNode? today)
    {
        var (before, now) = (Resolve(released), Resolve(today));
        // A schema that contains itself finds the empty entry.
        if (_compared.TryAdd((before, now), []))
            _compared[(before, now)] = (Union(before), Union(now)) switch
            {
                (null, null) => [.. Keywords(before, now)],
                ({ } was, { } @is) => [.. Keywords(before, now), .. Alternatives(was, @is)],
                var (was, @is) => [.. Alternatives(was ?? [before], @is ?? [now])],
            };
        return _compared[(before, now)];
    }

    private IEnumerable<string> Keywords(JsonObject before, JsonObject now)
    {
        foreach (var fault in Types(before, now).Concat(isRequest ? Limits(before, now) : []))
            yield return $": {fault}";
        foreach (var (name, field) in ApiSurface.Members(before["properties"]))
            foreach (var fault in now["properties"]?[name] is { } current ? Breaks(field, current) : [": removed"])
                yield return $" .{name}{fault}";
        var (was, @is) = (Texts(before["required"]), Texts(now["required"]));
        foreach (var name in isRequest ? @is.Except(was) : was.Except(@is).Where(name => now["properties"]?[name] is not null))
            yield return $" .{name}: {(isRequest ? "became required" : "may now be absent")}";
        foreach (var (keyword, path) in new[] { ("items", " []"), ("additionalProperties", " .*") })
            foreach (var fault in Breaks(before[keyword], now[keyword]))
                yield return path + fault;
    }

    /// <summary>Each released alternative is compared with the one of today that is closest to it.</summary>
    private IEnumerable<string> Alternatives(JsonObject[] before, JsonObject[] now)
    {
        foreach (var alternative in before.Where(a => isRequest || !IsNull(a)))
        {
            var candidates = now.Where(candidate => IsNull(candidate) == IsNull(alternative) && Kind(candidate) == Kind(alternative));
            foreach (var fault in candidates.Select(candidate => Breaks(alternative, candidate)).MinBy(faults => faults.Length)
                ?? (now.Any(candidate => Breaks(alternative, candidate) is []) ? [] : [$": alternative {Kind(alternative) ?? string.Join('|', TypesOf(alternative))} removed"]))
                yield return fault;
        }
        if (!isRequest && now.Any(IsNull) && !before.Any(a => TypesOf(a).Contains("null")))
            yield return ": may now be null";
    }

    private IEnumerable<string> Types(JsonObject before, JsonObject now)
    {
        var (was, @is) = (TypesOf(before), TypesOf(now));
        // A response may stop being null, and may name a type where it named none.
        var isKept = isRequest
            ? was.All(type => @is.Contains(type) || type == "integer" && @is.Contains("number"))
            : before["type"] is null || !@is.Except(was).Any() && was.Except(@is).All(type => type == "null");
        if (!isKept)
            yield return $"type changed from {before["type"]?.ToJsonString() ?? "any"} to {now["type"]?.ToJsonString() ?? "any"}".Replace("\"", "");
    }

    private static IEnumerable<string> Limits(JsonObject before, JsonObject now)
    {
        if (now["enum"] is { } values)
            foreach (var fault in before["enum"] is { } old ? Texts(old).Except(Texts(values)).Select(value => $"value {value} removed") : ["now takes only listed values"])
                yield return fault;
        foreach (var keyword in LowerBounds.Concat(UpperBounds).Concat(Exact))
            if (now[keyword] is { } limit && (before[keyword] is not { } old || IsNarrower(keyword, old.ToString(), limit.ToString())))
                yield return $"{keyword} narrowed from {before[keyword] ?? "none"} to {limit}";
        if (now["additionalProperties"]?.ToString() == "false" && before["additionalProperties"]?.ToString() != "false")
            yield return "no longer takes unknown fields";
    }

    private static bool IsNarrower(string keyword, string before, string now) =>
        Exact.Contains(keyword) ? before != now && (before, now) is not (("int32", "int64" or "double") or ("float", "double"))
        : LowerBounds.Contains(keyword) ? Number(now) > Number(before) : Number(now) < Number(before);

    private static double Number(string text) => double.Parse(text, CultureInfo.InvariantCulture);

    private static string[] TypesOf(JsonObject schema) => schema["type"] is { } type ? Texts(type) : AllTypes;

    private static bool IsNull(JsonObject schema) => TypesOf(schema) is ["null"];

    /// <summary>The value that tells an alternative from the others: that of its first field, if it allows only one.</summary>
    private static string? Kind(JsonObject schema) =>
        ApiSurface.Members(schema["properties"]).FirstOrDefault().Value is JsonObject first && first["enum"] is JsonArray and [var only] ? only?.ToString() : null;

    private static string[] Texts(JsonNode? node) => node is JsonArray items ? [.. items.Select(item => item?.ToString() ?? "null")] : node is null ? [] : [node.ToString()];

    private JsonObject[]? Union(JsonObject schema) => (schema["oneOf"] ?? schema["anyOf"])?.AsArray().Select(Resolve).ToArray();

    private JsonObject Resolve(JsonNode? node) => node is not JsonObject schema ? _anything
        : (string?)schema["$ref"] is not { } pointer ? schema
        : Resolve(pointer.Split('/').Skip(1).Aggregate(schema.Root, (parent, name) =>
            (parent is JsonArray ? parent[(int)Number(name)] : parent[name]) ?? throw new InvalidDataException($"The document has no {pointer}.")));
}
