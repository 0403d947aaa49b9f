using System.Text.Json;
using System.Text.Json.Nodes;

namespace AppHost.Tests.Containers;

/// <summary>Parts of manifests and resources, by paths such as <c>spec.template.metadata</c>.</summary>
internal static class JsonPaths
{
    public static JsonNode Node(object value) => JsonSerializer.SerializeToNode(value)!;

    public static JsonNode? At(this JsonNode node, string path) => path.Split('.').Aggregate((JsonNode?)node, (part, name) => part?[name]);

    /// <summary>Empty where there is none.</summary>
    public static string Text(this JsonNode node, string path) => node.At(path)?.ToString() ?? "";

    /// <summary>Empty where there is no such list.</summary>
    public static JsonNode[] All(this JsonNode node, string path) => [.. node.At(path)?.AsArray().OfType<JsonNode>() ?? []];

    /// <summary>Adds to a list, which is made where there is none.</summary>
    public static void Append(this JsonNode node, string list, object value) => (node[list] ??= new JsonArray()).AsArray().Add(Node(value));
}
