using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Contracts.Servers;

namespace Mesh.Servers.Fields;

/// <summary>Finds the keywords of a JSON schema that llama.cpp's converter ignores. It takes the first form that fits a schema, and reads no other keyword.</summary>
/// <param name="ignored">Is told each such keyword.</param>
/// <param name="isVllm">vLLM also enforces patterns and the bounds of numbers.</param>
internal sealed partial class SchemaSupport(Action<string> ignored, bool isVllm)
{
    private static readonly string[] Bounds = ["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"];
    private static readonly HashSet<string> Constraints =
    [
        .. Bounds, "multipleOf", "$ref", "$dynamicRef", "$recursiveRef", "const", "enum", "allOf", "anyOf", "oneOf", "not", "if", "pattern", "minLength", "maxLength",
        "properties", "required", "additionalProperties", "patternProperties", "propertyNames", "minProperties", "maxProperties", "unevaluatedProperties",
        "dependentRequired", "dependentSchemas", "dependencies", "items", "prefixItems", "minItems", "maxItems", "uniqueItems", "contains", "unevaluatedItems",
    ];

    /// <summary>Those that the mesh enforces. Any other format only describes.</summary>
    private static readonly HashSet<string?> Formats =
    [
        "date", "time", "date-time", "duration", "email", "idn-email", "hostname", "idn-hostname", "ipv4", "ipv6", "uuid", "uri", "iri", "uri-reference", "iri-reference",
        "uri-template", "json-pointer", "relative-json-pointer", "regex",
    ];

    private readonly Queue<JsonNode?> _pending = [];
    private readonly HashSet<JsonNode?> _seen = [];

    /// <summary>The schema to send. A loose one loses the keywords that are not enforced, since some make the converter fail.</summary>
    public static JsonNode Read(ServerRequest request, Refusals refuse, bool isVllm = false)
    {
        var schema = ClientJson.Parse(request.Schema!, Refusals.Schema);
        var support = new SchemaSupport(
            keyword => refuse.If(!request.IsSchemaLoose, Refusals.Schema, $"enforce '{keyword}' in this schema", "Leave that keyword out, set 'strict' to false"), isVllm);
        support._pending.Enqueue(schema);
        while (support._pending.TryDequeue(out var part))
            if (support._seen.Add(part))
                support.Visit(part);
        return schema as JsonObject ?? [];
    }

    private void Visit(JsonNode? node)
    {
        if (node is not JsonObject schema)
        {
            if (node?.GetValueKind() == JsonValueKind.False)
                ignored("false");
            // The converter does not know the schema "true".
            node?.ReplaceWith(new JsonObject());
            return;
        }
        // Pydantic wraps a reference like this to describe it.
        if (schema["allOf"] is JsonArray and [JsonObject only] && !only.Any(field => schema.ContainsKey(field.Key)) && schema.Remove("allOf"))
            foreach (var (name, value) in only)
                schema[name] = value?.DeepClone();
        var enforced = Enforced(schema);
        foreach (var (keyword, value) in schema.ToArray())
            if (Constrains(keyword, value) && !enforced.Contains(keyword))
            {
                ignored(keyword);
                // These are enforced in part.
                if (keyword is not ("required" or "oneOf" or "allOf" or "prefixItems"))
                    schema.Remove(keyword);
            }
        foreach (var part in schema.SelectMany(field => Parts(field.Key, field.Value)).Append(Resolve(schema)))
            _pending.Enqueue(part);
        // Ollama fails on a schema that only describes.
        if (schema.All(field => field.Key is "title" or "description" or "default"))
            schema.Clear();
    }

    private static bool Constrains(string keyword, JsonNode? value) => keyword == "format" ? Formats.Contains(Text(value))
        : Constraints.Contains(keyword) && (keyword, value is JsonValue ? value.ToJsonString() : "") is not (("uniqueItems", "false") or ("minLength" or "minItems", "0"));

    private static IEnumerable<JsonNode?> Parts(string keyword, JsonNode? value) => (keyword, value) switch
    {
        ("properties" or "$defs" or "definitions", JsonObject map) => map.Select(field => field.Value),
        ("anyOf" or "oneOf" or "allOf" or "items" or "prefixItems", JsonArray list) => list,
        ("items", _) or ("additionalProperties", JsonObject) => [value],
        _ => [],
    };

    private string[] Enforced(JsonObject schema)
    {
        if (schema.ContainsKey("$ref"))
            return Text(schema["$ref"])?.StartsWith('#') == true ? ["$ref"] : [];
        if (schema["oneOf"] is JsonArray choices)
            return AreExclusive([.. choices.Select(Resolve)]) ? ["oneOf"] : [];
        if (Array.Find(["anyOf", "const", "enum"], schema.ContainsKey) is { } only)
            return [only];
        var types = schema["type"] is JsonArray list ? list.Select(Text) : [Text(schema["type"]) ?? (schema.ContainsKey("properties") ? "object" : "array")];
        return [.. types.SelectMany(type => EnforcedFor(type, schema))];
    }

    private string[] EnforcedFor(string? type, JsonObject schema) => type switch
    {
        "object" when schema["required"] is JsonArray names && names.Any(name => (schema["properties"] as JsonObject)?.ContainsKey(Text(name) ?? "") != true) =>
            ["properties", "additionalProperties"],
        "object" => ["properties", "additionalProperties", "required"],
        "array" when (schema["items"] ?? schema["prefixItems"]) is JsonArray tuple =>
            OptionTable.Number(schema["minItems"]) > tuple.Count || OptionTable.Number(schema["maxItems"]) < tuple.Count
                ? ["items", "prefixItems"]
                : ["items", "prefixItems", "minItems", "maxItems"],
        "array" when schema.ContainsKey("items") => schema.ContainsKey("prefixItems") ? ["prefixItems"] : ["items", "minItems", "maxItems"],
        "string" when Text(schema["pattern"]) is { } pattern && (isVllm || TrySimplify(schema, pattern)) => ["pattern"],
        "string" when Text(schema["format"]) is "date" or "time" or "date-time" or "uuid" => ["format"],
        "string" => ["minLength", "maxLength"],
        "integer" or "number" when isVllm => Bounds,
        "integer" when Bounds.All(bound => double.IsInteger(OptionTable.Number(schema[bound]) ?? 0)) =>
            [schema.ContainsKey("minimum") ? "minimum" : "exclusiveMinimum", schema.ContainsKey("maximum") ? "maximum" : "exclusiveMaximum"],
        _ => [],
    };

    /// <summary>The converter knows no <c>\d</c> and <c>\w</c>, so they are spelled out.</summary>
    private static bool TrySimplify(JsonObject schema, string pattern)
    {
        pattern = ClassOrEscape().Replace(pattern, part => (part.Value is @"\d" or @"\w" ? $"[{part.Value}]" : part.Value).Replace(@"\d", "0-9").Replace(@"\w", "0-9A-Za-z_"));
        if (!SimplePattern().IsMatch(pattern))
            return false;
        schema["pattern"] = pattern;
        return true;
    }

    /// <summary>The converter reads <c>oneOf</c> as <c>anyOf</c>. That is right if the choices differ in type, or in a constant that each must have.</summary>
    private static bool AreExclusive(JsonObject?[] choices)
    {
        return Differ(choice => Text(choice["type"])?.Replace("integer", "number")) || Differ(Constant)
            || (choices[0]?["required"] as JsonArray ?? []).Select(Text).Take(16).Any(name => Differ(choice =>
                (choice["required"] as JsonArray)?.Any(other => Text(other) == name) == true ? Constant((choice["properties"] as JsonObject)?[name ?? ""] as JsonObject) : null));

        bool Differ(Func<JsonObject, string?> mark) => choices.OfType<JsonObject>().Select(mark).OfType<string>().Distinct().Count() == choices.Length;

        static string? Constant(JsonObject? schema) => (schema?["enum"] is JsonArray and [var only] ? only : schema?["const"])?.ToJsonString();
    }

    private static JsonObject? Resolve(JsonNode? node) => Text((node as JsonObject)?["$ref"]) is { } path
        ? path.Split('/').Skip(1).Aggregate(node!.Root as JsonObject, (owner, name) => owner?[name] as JsonObject)
        : node as JsonObject;

    private static string? Text(JsonNode? node) => node?.GetValueKind() == JsonValueKind.String ? (string?)node : null;

    [GeneratedRegex(@"\\.|\[[^\[\]]*\]")]
    private static partial Regex ClassOrEscape();

    /// <summary>Anchored, and without a dot or a negated class: those would let the model write a bare quote.</summary>
    [GeneratedRegex("""^\^(?>[(|]|([^\\.^$"\[\](|{}*+?]|\\[.()|{}*+?]|\[[^\\^"\[\]]+\])([*+?]|\{\d+(,\d*)?\})?)*\$\z""", RegexOptions.ExplicitCapture)]
    private static partial Regex SimplePattern();
}
