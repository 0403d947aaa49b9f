using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Mesh.Contracts.Requests;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;
using Mesh.Grammar.Schemas;

namespace Mesh.Chat.Tools;

/// <summary>A function that the model may ask the client to call.</summary>
/// <param name="Name">As the model calls it.</param>
/// <param name="Definition">Its description for the model: JSON in OpenAI's form of chat.</param>
public sealed record Tool(string Name, string Definition, Rule Arguments)
{
    public const int MaxName = 128;
    private const string Markup = "\"\\<>[]{}";

    /// <summary>As the client calls it, within its namespace.</summary>
    public string OwnName { get; init; } = Name;

    public string? Namespace { get; init; }

    /// <summary>The client wants a text, and no JSON. See <see cref="CustomTool"/>.</summary>
    public bool IsCustom { get; init; }

    /// <summary>The mesh runs it, and not the client.</summary>
    public bool IsHosted { get; init; }

    /// <summary>What <see cref="Arguments"/> was made of; null: it takes none.</summary>
    public string? Schema { get; private init; }

    public bool IsStrict { get; private init; }

    /// <summary>The keywords of <see cref="Schema"/> that are not enforced.</summary>
    public IReadOnlyList<string> Dropped { get; private init; } = [];

    /// <param name="schema">Of the arguments; null: it takes none.</param>
    /// <param name="path">The request's field, for errors.</param>
    public static Tool Of(string name, string definition, JsonElement? schema, string path, bool isStrict)
    {
        if (schema is not { } given)
            return new(name, definition, JsonRules.EmptyObject);
        var dropped = new HashSet<string>();
        return new(name, definition, isStrict ? SchemaCompiler.CompileArguments(given, path) : LooseSchema.CompileArguments(given, path, dropped))
        {
            Schema = Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(given)),
            IsStrict = isStrict,
            Dropped = [.. dropped],
        };
    }

    /// <summary>Models know no namespaces, so each is a part of the name.</summary>
    public static string NameIn(string? space, string name) => space is null ? name : $"{space.TrimEnd('_')}__{name}";

    /// <summary>The <c>name</c> of a tool or a namespace. It stands in a call's markup, so it has no character that could end it there.</summary>
    public static string ReadName(in JsonFields tool) => CheckName(tool.RequiredText("name", MaxName), tool.Path("name"));

    /// <inheritdoc cref="ReadName"/>
    public static string CheckName(string name, string path) =>
        name.Length is > 0 and <= MaxName && !name.Any(character => char.IsControl(character) || Markup.Contains(character))
            ? name
            : throw ApiErrors.Invalid(path, $"Invalid '{path}': expected a name without control characters and without any of {Markup}");
}

/// <summary>The tools of a request and what the client wants done with them.</summary>
public sealed record ToolSet(IReadOnlyList<Tool> Tools, ToolMode Mode, bool Parallel)
{
    /// <summary>Coding agents send every tool of every MCP server.</summary>
    public const int MaxTools = 512;

    /// <summary>The answer is calls and nothing else.</summary>
    public bool IsForced => Mode != ToolMode.Auto;

    /// <summary>Null when there are none, or none may be called.</summary>
    /// <param name="isServed">Says which entries the mesh runs itself. They are no part of the result.</param>
    /// <param name="hasHosted">The request has such a tool, so a forced call needs none of these.</param>
    public static ToolSet? Read(JsonFields body, Func<JsonFields, bool>? isServed = null, bool hasHosted = false)
    {
        var tools = body.Array("tools", MaxTools)?.EnumerateArray().Select((tool, i) => ReadTool(body, tool, i, isServed)).OfType<Tool>().ToArray() ?? [];
        if (hasHosted && (tools.Length == 0 || ToolChoice.NamesHosted(body)))
            return null;
        var (mode, allowed) = ToolChoice.Read(body, tools);
        var parallel = body.Flag("parallel_tool_calls", otherwise: true);
        return allowed.Count == 0 || mode is null ? null : new(allowed, mode.Value, parallel);
    }

    private static Tool? ReadTool(in JsonFields body, JsonElement element, int index, Func<JsonFields, bool>? isServed)
    {
        var path = $"tools[{index}]";
        var tool = JsonFields.Of(element, path);
        if (tool.Text("type", 64) is { } type && HostedTools.Has(type))
        {
            if (isServed?.Invoke(tool) != true)
                HostedTools.LeaveOut(body, type);
            return null;
        }
        return tool.Name("type", "function", "custom") == "custom"
            ? CustomTool.Read(tool.Object("custom") ?? tool)
            : ReadFunction(tool.Object("function") ?? throw ApiErrors.Missing(tool.Path("function")), "parameters", JsonCopy.Of(element, path).GetRawText());
    }

    /// <summary>A function by its fields: name, description, strict and its schema.</summary>
    /// <param name="schemaName">What the API calls the schema of the arguments.</param>
    /// <param name="definition">What the model reads, in OpenAI's form of chat.</param>
    public static Tool ReadFunction(in JsonFields function, string schemaName, string definition)
    {
        var name = Tool.ReadName(function);
        _ = function.Text("description");
        var isStrict = function.Flag("strict");
        if (!function.TryGet(schemaName, out var schema))
            return new(name, definition, JsonRules.EmptyObject);
        var path = function.Path(schemaName);
        if (schema.ValueKind is not (JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False))
            throw ApiErrors.WrongType(path, "an object", JsonFields.Kind(schema));
        return Tool.Of(name, definition, schema, path, isStrict);
    }
}
