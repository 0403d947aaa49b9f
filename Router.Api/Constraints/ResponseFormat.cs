using System.Text.Json;
using Router.Api.Constraints.Gbnf;
using Router.Api.Errors;
using Router.Api.Json;

namespace Router.Api.Constraints;

/// <summary>
/// Reads what an answer must look like: OpenAI's <c>response_format</c>, or llama-server's <c>json_schema</c> or <c>grammar</c>. A schema is kept whole or
/// refused, unless <c>strict</c> is false.
/// </summary>
internal static class ResponseFormat
{
    private enum Kind { Text, JsonObject, JsonSchema }

    /// <summary>The grammar of the answer, or null for free text.</summary>
    public static Rule? Read(in JsonFields body)
    {
        var rule = ReadFormat(body);
        if (body.TryGet("json_schema", out var schema))
            rule = rule is null ? SchemaCompiler.Compile(schema, "json_schema") : throw Twice("json_schema", "response_format");
        if (body.Text("grammar") is { Length: > 0 } grammar)
            rule = rule is null ? ReadGrammar(body, grammar) : throw Twice("grammar", body.Has("json_schema") ? "json_schema" : "response_format");
        return rule;
    }

    /// <summary>The <c>schema</c> of a format. Clients that do not speak of <c>strict</c> rely on all of it.</summary>
    public static Rule Compile(in JsonFields format, JsonElement schema) =>
        format.Flag("strict", otherwise: true) ? SchemaCompiler.Compile(schema, format.Path("schema")) : LooseSchema.CompileAnswer(schema, format.Path("schema"));

    private static Rule? ReadFormat(in JsonFields body)
    {
        if (body.Object("response_format") is not { } format)
            return null;
        var kind = format.OneOf("type", ("text", Kind.Text), ("json_object", Kind.JsonObject), ("json_schema", Kind.JsonSchema)) ?? throw ApiErrors.Missing("response_format.type");
        if (kind == Kind.Text)
            return null;
        var holder = format;
        // llama-server's documents put the schema beside the type.
        if (kind == Kind.JsonSchema && (format.Has("json_schema") || !format.Has("schema")))
        {
            holder = format.Object("json_schema") ?? throw ApiErrors.Missing("response_format.json_schema");
            _ = holder.Text("name", 64);
        }
        if (holder.TryGet("schema", out var schema))
            return Compile(holder, schema);
        return kind == Kind.JsonSchema && holder.Flag("strict") ? throw ApiErrors.Missing(holder.Path("schema")) : JsonRules.AnyObject;
    }

    private static Rule ReadGrammar(in JsonFields body, string grammar) => body.HasSome("tools")
        ? throw ApiErrors.Unsupported("grammar", "Unsupported value: 'grammar' cannot be kept together with 'tools'. Leave one of them out.")
        : GbnfCompiler.Compile(grammar, "grammar");

    private static ApiException Twice(string name, string other) =>
        ApiErrors.Invalid(name, $"Invalid '{name}': '{other}' gives the answer another form. Leave one of them out.");
}
