using System.Text.Json.Nodes;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Requests;
using Mesh.Grammar.Machine;
using Mesh.Grammar.Schemas;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Anthropic;

/// <summary>Reads a request of <c>POST /v1/messages</c> or of its count of tokens.</summary>
internal static class MessageRequest
{
    private const int MaxStops = 64, LeastThinking = 1024;   // the budget's least is Anthropic's

    /// <param name="isAnswered">False when its tokens are only counted: then it may leave out how many to generate.</param>
    public static AnswerRequest Read(in JsonFields body, SettingsReader reader, bool isAnswered = true)
    {
        foreach (var missing in (ReadOnlySpan<string>)["container", "mcp_servers"])
            if (body.HasSome(missing))
                throw ApiErrors.Unsupported(missing, $"Unsupported parameter: '{missing}'. The mesh runs no tools of its own; send 'tools' for the client to run.");
        var settings = reader.ReadCommon(body);
        if (settings.Trace)
            throw ApiErrors.Unsupported("mesh.trace", "Unsupported value: 'mesh.trace' is for /v1/chat/completions and /v1/completions.");
        var maxTokens = reader.ReadMaxTokens(body, "max_tokens");
        if (isAnswered && maxTokens is null)
            throw ApiErrors.Missing("max_tokens");
        _ = body.Object("metadata")?.Text("user_id", 512);
        var (turns, parts, end) = MessageTurns.Read(body);
        var grammar = ReadGrammar(body);
        if (grammar is not null && end == ChatEnd.Open)
            throw ApiErrors.Unsupported("output_config.format", "Unsupported value: 'output_config.format' cannot be used to continue a final assistant message.");
        settings = settings with
        {
            MaxTokens = maxTokens,
            Stops = SettingsReader.ReadStops(body, "stop_sequences", MaxStops),
            Form = new(grammar, MessageTools.Read(body), ReadThinking(body)),
        };
        return new("msg_", new AnswerInput.Chat("messages", turns, end), settings) { Parts = parts };
    }

    /// <summary>Whether to think goes to the chat template. For how long is the model's own affair: the budget is only checked.</summary>
    private static JsonObject? ReadThinking(in JsonFields body)
    {
        if (body.Object("thinking") is not { } thinking)
            return null;
        var thinks = thinking.OneOf("type", ("enabled", true), ("disabled", false), ("adaptive", true), ("between_tools", true)) ?? throw ApiErrors.Missing("thinking.type");
        _ = thinking.Integer("budget_tokens", LeastThinking, int.MaxValue);
        return TemplateVariables.Think(thinks);
    }

    private static Rule? ReadGrammar(in JsonFields body)
    {
        if (body.Object("output_config") is not { } output || output.Object("format") is not { } format)
            return null;
        _ = format.OneOf("type", ("json_schema", true)) ?? throw ApiErrors.Missing(format.Path("type"));
        return format.TryGet("schema", out var schema) ? SchemaCompiler.Compile(schema, format.Path("schema")) : throw ApiErrors.Missing(format.Path("schema"));
    }
}
