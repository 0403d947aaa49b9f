using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.Testing.Released;

/// <summary>Compares the operations of two OpenAPI documents.</summary>
public static class ApiSurface
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void AssertKept(string file, string document) =>
        Baseline.AssertKept(file, document, Breaks, () => Write(Shown(WithoutWording(JsonNode.Parse(document))!), "") + "\n");

    public static IEnumerable<string> Breaks(string released, string today)
    {
        var (before, now) = (JsonNode.Parse(released)!, JsonNode.Parse(today)!);
        var (requests, responses) = (new SchemaComparison(isRequest: true), new SchemaComparison(isRequest: false));
        foreach (var (path, methods) in Members(before["paths"]))
            foreach (var (method, operation) in Members(methods))
            {
                string[] found = now["paths"]?[path]?[method] is { } current
                    ? [.. Parameters(operation, current, requests), .. Body(operation["requestBody"], current["requestBody"], requests),
                        .. Responses(operation, current, responses)]
                    : [": removed"];
                foreach (var fault in found)
                    yield return $"{method.ToUpperInvariant()} {path}{fault}";
            }
    }

    internal static IEnumerable<(string Name, JsonNode Value)> Members(JsonNode? node) => (node as JsonObject ?? []).Select(member => (member.Key, member.Value!));

    private static IEnumerable<string> Parameters(JsonNode before, JsonNode now, SchemaComparison schemas)
    {
        var (was, @is) = (Of(before), Of(now));
        foreach (var (name, parameter) in was)
            foreach (var fault in @is.TryGetValue(name, out var current) ? schemas.Breaks(parameter["schema"], current["schema"]) : [": removed"])
                yield return $" {name}{fault}";
        foreach (var (name, parameter) in @is)
            if (IsRequired(parameter) && !IsRequired(was.GetValueOrDefault(name)))
                yield return $" {name}: became required";

        static Dictionary<string, JsonNode> Of(JsonNode operation) => (operation["parameters"]?.AsArray() ?? []).ToDictionary(p => $"{p!["in"]} parameter {p["name"]}", p => p!);
    }

    private static IEnumerable<string> Body(JsonNode? before, JsonNode? now, SchemaComparison schemas) =>
        Content(before, now, schemas).Concat(IsRequired(now) && !IsRequired(before) ? [": became required"] : []).Select(fault => $" request{fault}");

    private static IEnumerable<string> Responses(JsonNode before, JsonNode now, SchemaComparison schemas) =>
        from response in Members(before["responses"])
        from fault in now["responses"]?[response.Name] is { } current ? Content(response.Value, current, schemas) : [": removed"]
        select $" response {response.Name}{fault}";

    private static IEnumerable<string> Content(JsonNode? before, JsonNode? now, SchemaComparison schemas) =>
        Members(before?["content"]).SelectMany(media =>
            now?["content"]?[media.Name] is { } current ? schemas.Breaks(media.Value["schema"], current["schema"]) : [$" {media.Name}: removed"]);

    private static bool IsRequired(JsonNode? node) => (bool?)node?["required"] == true;

    /// <summary>The manual promises OpenAI's, Anthropic's and Ollama's fields as a whole, and the mesh's own by name.</summary>
    private static JsonNode Shown(JsonNode document)
    {
        var (paths, schemas) = (document["paths"]!.AsObject(), document["components"]!["schemas"]!.AsObject());
        foreach (var (path, methods) in Members(paths))
            RemoveWhere(methods, (method, _) => !ManualSurface.ShowsRoute(method, path));
        RemoveWhere(paths, (_, methods) => methods.AsObject().Count == 0);
        var (used, whole) = (SchemasOf(Members(paths)), SchemasOf(Members(paths).Where(path => path.Name.Split('/')[1] is "v1" or "api")));
        RemoveWhere(schemas, (name, _) => !used.Contains(name));
        // A field that holds others stays for their sake, and so does one that tells the alternatives of a union apart.
        foreach (var (_, schema) in Members(schemas).Where(schema => !whole.Contains(schema.Name)))
            RemoveWhere(schema["properties"], (name, field) =>
                !ManualSurface.Shows(name) && !References(field).Any() && (field as JsonObject)?["enum"] is not JsonArray { Count: 1 });
        return document;

        HashSet<string> SchemasOf(IEnumerable<(string Name, JsonNode Value)> routes)
        {
            var (found, open) = (new HashSet<string>(), new Stack<string>(routes.SelectMany(route => References(route.Value))));
            while (open.TryPop(out var name))
                foreach (var next in found.Add(name) ? References(schemas[name]) : [])
                    open.Push(next);
            return found;
        }
    }

    /// <summary>The names of the schemas that it refers to.</summary>
    private static IEnumerable<string> References(JsonNode? node) => node is JsonArray items ? items.SelectMany(References)
        : Members(node).SelectMany(member => member.Name == "$ref" ? [$"{member.Value}".Split('/')[3]] : References(member.Value));

    private static void RemoveWhere(JsonNode? node, Func<string, JsonNode, bool> goes)
    {
        foreach (var (name, _) in Members(node).Where(member => goes(member.Name, member.Value)).ToList())
            node!.AsObject().Remove(name);
    }

    /// <param name="isFields">The keys are names of fields, and a field may be called "description".</param>
    private static JsonNode? WithoutWording(JsonNode? node, bool isFields = false) => node switch
    {
        JsonObject members => new JsonObject(members.Where(m => isFields || m.Key is not ("description" or "summary" or "tags" or "servers"))
            .Select(m => KeyValuePair.Create(m.Key, WithoutWording(m.Value, !isFields && m.Key == "properties")))),
        JsonArray items => new JsonArray([.. items.Select(item => WithoutWording(item))]),
        _ => node?.DeepClone(),
    };

    /// <summary>What is short stays on one line, so a field or a status code is a line of a diff.</summary>
    private static string Write(JsonNode? node, string indent)
    {
        var (line, inner) = (node?.ToJsonString(Readable) ?? "null", indent + " ");
        return node switch
        {
            _ when indent.Length + line.Length <= 140 => line,
            JsonObject members => $"{{\n{string.Join(",\n", members.Select(m => $"{inner}{JsonSerializer.Serialize(m.Key, Readable)}: {Write(m.Value, inner)}"))}\n{indent}}}",
            JsonArray items => $"[\n{string.Join(",\n", items.Select(item => inner + Write(item, inner)))}\n{indent}]",
            _ => line,
        };
    }
}
