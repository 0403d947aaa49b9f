using System.Text;
using System.Text.Json;
using Mesh.Chat;
using Mesh.Contracts.Requests;
using Mesh.Grammar.Gbnf;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Rules;
using Mesh.Grammar.Schemas;

namespace Router.Api.Protocols.Reading;

/// <summary>
/// Reads what an answer must look like: OpenAI's <c>response_format</c>, or what llama-server, vLLM and Ollama have for it. A schema is kept whole or
/// refused, unless <c>strict</c> is false.
/// </summary>
internal static class ResponseFormat
{
    private const int MaxChoices = 256;
    private static readonly string[] OtherNames = ["json_schema", "grammar", "format", "guided_json", "guided_choice", "guided_grammar", "ebnf"];

    /// <summary>Within vLLM's <c>structured_outputs</c>.</summary>
    private static readonly string[] OutputNames = ["json", "json_object", "choice", "grammar", "regex", "structural_tag"];

    private enum Kind { Text, JsonObject, JsonSchema }

    /// <summary>The grammar of the answer, or null for free text.</summary>
    public static OutputFormat? Read(in JsonFields body)
    {
        var (rule, first) = (ReadFormat(body), "response_format");
        foreach (var field in Others(body))
        {
            var path = field.Owner.Path(field.Name);
            (rule, first) = (rule is null ? ReadOther(body, field, path) : throw Twice(path, first), path);
        }
        return rule;
    }

    /// <summary>The <c>schema</c> of a format. Clients that do not speak of <c>strict</c> rely on all of it.</summary>
    public static OutputFormat Compile(in JsonFields format, JsonElement schema) =>
        OutputFormat.OfSchema(schema, format.Path("schema"), isLoose: !format.Flag("strict", otherwise: true));

    private static OutputFormat? ReadFormat(in JsonFields body)
    {
        if (body.Object("response_format") is not { } format || (!format.HasSome("type") && !format.Has("schema") && !format.Has("json_schema")))
            return null;
        var kind = format.OneOf("type", ("text", Kind.Text), ("json_object", Kind.JsonObject), ("json_schema", Kind.JsonSchema)) ?? throw ApiErrors.Missing("response_format.type");
        if (kind == Kind.Text)
            return null;
        var holder = format;
        // llama-server's documents put the schema beside the type.
        if (kind == Kind.JsonSchema && (format.Has("json_schema") || !format.Has("schema")))
        {
            holder = format.Object("json_schema") ?? throw ApiErrors.Missing("response_format.json_schema");
            _ = holder.Text("name");
        }
        if (holder.TryGet("schema", out var schema))
            return Compile(holder, schema);
        return kind == Kind.JsonSchema && holder.Flag("strict") ? throw ApiErrors.Missing(holder.Path("schema")) : OutputFormat.AnyObject;
    }

    /// <summary>The fields of other servers that the request has. Clients send an empty text, list or object for one that their user did not set.</summary>
    private static IEnumerable<Field> Others(JsonFields body)
    {
        var fields = OtherNames.Select(name => new Field(body, name));
        if (body.Object("structured_outputs") is { } outputs)
            fields = fields.Concat(OutputNames.Select(name => new Field(outputs, name)));
        return fields.Where(field => field.Owner.HasSome(field.Name) && (field.Name == "json_schema" || !IsEmpty(field)));

        static bool IsEmpty(Field field) => field.Owner.TryGet(field.Name, out var value)
            && value.ValueKind switch
            {
                JsonValueKind.Object => !value.EnumerateObject().Any(),
                JsonValueKind.String => field.Name == "format" && value.ValueEquals("text"),
                var kind => kind == JsonValueKind.False,
            };
    }

    private static OutputFormat ReadOther(in JsonFields body, Field field, string path)
    {
        var (owner, name) = field;
        owner.TryGet(name, out var value);
        return name switch
        {
            "json_object" => OutputFormat.AnyObject,
            "format" when value.ValueKind == JsonValueKind.String => value.ValueEquals("json") ? OutputFormat.AnyObject
                : throw ApiErrors.Invalid(path, $"Invalid '{path}': expected 'json' or a JSON schema."),
            "guided_json" or "json" when value.ValueKind == JsonValueKind.String => OutputFormat.OfSchema(Parsed(owner.RequiredText(name), path), path),
            "json_schema" or "format" or "guided_json" or "json" => OutputFormat.OfSchema(value, path),
            "regex" or "structural_tag" => throw ApiErrors.Unsupported(path, $"Unsupported parameter: '{path}'. Send a 'grammar' in GBNF instead."),
            _ when body.HasSome("tools") => throw ApiErrors.Unsupported(path, $"Unsupported value: '{path}' cannot be used together with 'tools'. Leave one of them out."),
            "guided_choice" or "choice" => OutputFormat.OfGbnf("root ::= " + string.Join(" | ", owner.Array(name, MaxChoices)!.Value.EnumerateArray().Select(Literal)), path),
            _ => OutputFormat.OfGbnf(owner.RequiredText(name), path),
        };

        string Literal(JsonElement choice, int index) => Encoding.UTF8.GetString(JsonTexts.Of(JsonFields.TextOf(choice, $"{path}[{index}]")));
    }

    private static JsonElement Parsed(string json, string path)
    {
        try
        {
            return JsonElement.Parse(json);
        }
        catch (JsonException)
        {
            throw ApiErrors.Invalid(path, $"Invalid '{path}': expected a JSON schema, as an object or as its text.");
        }
    }

    private static ApiException Twice(string name, string other) =>
        ApiErrors.Invalid(name, $"Invalid '{name}': it conflicts with '{other}', which also sets the output format. Leave one of them out.");
}
