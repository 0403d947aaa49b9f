using System.Text.Encodings.Web;
using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Requests;

namespace Mesh.Chat.Tools;

/// <summary>A function in the nested form of chat that models were shown, for APIs that have another.</summary>
public static class ToolDefinition
{
    private static readonly JsonSerializerOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private static readonly JsonElement NoParameters = JsonElement.Parse("""{"type":"object","properties":{}}""");

    /// <param name="schemaName">What the API calls the schema of the arguments.</param>
    /// <param name="space">Its namespace.</param>
    /// <param name="preface">Stands before its description.</param>
    public static string Of(in JsonFields tool, string schemaName, string? space = null, string? preface = null) => Of(
        Tool.NameIn(space, Tool.ReadName(tool)),
        TextParts.Joined(preface, tool.Text("description")),
        tool.TryGet(schemaName, out var parameters) ? JsonCopy.Of(parameters, tool.Path(schemaName)) : null);

    public static string Of(string name, string? description, JsonElement? parameters)
    {
        var function = new Dictionary<string, object> { ["name"] = name };
        if (description is not null)
            function["description"] = description;
        if (parameters is not null)
            function["parameters"] = parameters;
        return JsonSerializer.Serialize(new { type = "function", function }, Readable);
    }

    /// <summary>The same function with its schema as a part of the description, for a template that cannot show that schema.</summary>
    public static string Described(string definition)
    {
        var function = new JsonFields(JsonElement.Parse(definition)).Object("function")!.Value;
        var schema = function.TryGet("parameters", out var parameters) ? $"Its arguments keep this JSON schema: {parameters.GetRawText()}" : null;
        return Of(function.RequiredText("name"), TextParts.Joined(function.Text("description", int.MaxValue), schema) ?? "", NoParameters);
    }
}
