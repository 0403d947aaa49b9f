using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;

namespace Mesh.Grammar.Schemas;

/// <summary>
/// Compiles a schema that is not <c>strict</c>. A keyword that cannot be enforced is left out, and the rest is kept. Schemas of tools come from other
/// programs and are sent with every request, so one refusal would end a whole session.
/// </summary>
public static class LooseSchema
{
    /// <summary>Keywords that are left out one by one. Each costs one more compilation.</summary>
    private const int MaxRounds = 8;

    private static readonly HashSet<string> Maps = ["properties", "$defs", "definitions"], Lists = ["anyOf", "allOf", "prefixItems", "items"];
    private static readonly HashSet<string> Singles = ["items", "additionalProperties"];

    /// <summary>What says which fields there are and of which type.</summary>
    private static readonly HashSet<string> Structure = ["type", "required", "enum", "const", "$ref", .. Maps, .. Lists, .. Singles];

    /// <summary>Of a tool's arguments. Never refused: in the end any object fits.</summary>
    /// <param name="dropped">Gets the keywords that are not enforced.</param>
    public static Rule CompileArguments(JsonElement schema, string path, ISet<string>? dropped = null) =>
        Compile(schema, path, SchemaCompiler.CompileArguments, _ => true, dropped) ?? JsonRules.AnyObject;

    /// <summary>Of an answer.</summary>
    /// <exception cref="GrammarException">The schema is malformed.</exception>
    public static Rule CompileAnswer(JsonElement schema, string path, ISet<string>? dropped = null) =>
        Compile(schema, path, SchemaCompiler.Compile, error => error.Code == "unsupported_value", dropped) ?? JsonRules.AnyValue;

    private static Rule? Compile(
        JsonElement schema, string path, Func<JsonElement, string, Rule> compile, Func<GrammarException, bool> mayLoosen, ISet<string>? dropped)
    {
        JsonNode? loose = null;
        for (var round = 0; round <= 2 * MaxRounds; round++)
            try
            {
                return compile(loose is null ? schema : JsonSerializer.SerializeToElement(loose), path);
            }
            catch (GrammarException error) when (round > 0 || mayLoosen(error))
            {
                loose ??= Editable(JsonCopy.Of(schema, path));
                // Where many keywords are at fault, all that bound values go at once.
                var isLooser = round == MaxRounds && Strip(loose, dropped);
                if (!isLooser && !LeaveOut(loose, path, error.Parameter ?? path, dropped) && !Strip(loose, dropped))
                    break;
            }
        if (loose is JsonObject rest)
            dropped?.UnionWith(rest.Select(p => p.Key).Where(Structure.Contains));
        return null;
    }

    /// <summary>Leaves out the innermost keyword around the place of a fault. False where nothing is left to loosen there.</summary>
    private static bool LeaveOut(JsonNode? node, string path, string fault, ISet<string>? dropped)
    {
        if (node is not JsonObject schema)
            return false;
        if (schema.Select(p => p.Key).FirstOrDefault(k => IsWithin(fault, $"{path}.{SchemaErrors.Short(k)}")) is not { } keyword)
            return Strip(schema, dropped);
        var parts = Parts(schema, keyword, path).Where(part => IsWithin(fault, part.Path)).OrderByDescending(part => part.Path.Length);
        if (parts.FirstOrDefault() is not { Schema: not null } inner || inner.Schema.GetValueKind() == JsonValueKind.True)
            Remove(schema, keyword);
        else if (LeaveOut(inner.Schema, inner.Path, fault, dropped))
            return true;
        else
            inner.Schema.ReplaceWith(true);
        dropped?.Add(keyword);
        return true;
    }

    /// <summary>Leaves only the structure, at every depth. False where there was nothing else.</summary>
    private static bool Strip(JsonNode? node, ISet<string>? dropped)
    {
        if (node is not JsonObject schema)
            return false;
        string[] others = [.. schema.Select(p => p.Key).Where(keyword => !Structure.Contains(keyword))];
        foreach (var keyword in others)
            Remove(schema, keyword);
        dropped?.UnionWith(others.Where(keyword => keyword != "$schema" && !SchemaReader.Descriptions.Contains(keyword)));
        return schema.SelectMany(p => Parts(schema, p.Key, "")).Aggregate(others.Length > 0, (isLooser, part) => Strip(part.Schema, dropped) | isLooser);
    }

    private static void Remove(JsonObject schema, string keyword)
    {
        schema.Remove(keyword, out var value);
        if (keyword == "oneOf")
            schema.TryAdd("anyOf", value);
        else if (keyword == "patternProperties")
            schema["additionalProperties"] = true;   // or the keys that it spoke of could not be written
    }

    /// <summary>The schemas under a keyword that only grow wider when these do, which is not so under <c>not</c>, <c>if</c> and <c>oneOf</c>.</summary>
    private static (JsonNode? Schema, string Path)[] Parts(JsonObject schema, string keyword, string path) => schema[keyword] switch
    {
        JsonObject map when Maps.Contains(keyword) => [.. map.Select(p => (p.Value, $"{path}.{keyword}.{SchemaErrors.Short(p.Key)}"))],
        JsonArray list when Lists.Contains(keyword) => [.. list.Select((item, i) => (item, $"{path}.{keyword}[{i}]"))],
        var one when Singles.Contains(keyword) => [(one, $"{path}.{keyword}")],
        _ => [],
    };

    private static bool IsWithin(string fault, string path) =>
        fault.StartsWith(path, StringComparison.Ordinal) && (fault.Length == path.Length || fault[path.Length] is '.' or '[');

    /// <summary>Of two properties with one name the last counts. A property whose schema is null may have any value.</summary>
    private static JsonNode? Editable(JsonElement value, bool isMap = false)
    {
        if (value.ValueKind == JsonValueKind.Array)
            return new JsonArray([.. value.EnumerateArray().Select(item => Editable(item))]);
        if (value.ValueKind != JsonValueKind.Object)
            return JsonValue.Create(value);
        var fields = new JsonObject();
        foreach (var field in value.EnumerateObject())
            fields[field.Name] = field.Value.ValueKind == JsonValueKind.Null && isMap ? new JsonObject() : Editable(field.Value, Maps.Contains(field.Name) && !isMap);
        return fields;
    }
}
