using System.Text.Json.Nodes;
using Mesh.Chat;
using Mesh.Chat.Thoughts;
using Mesh.Contracts.Requests;
using Mesh.Serving.Requests;
using Mesh.Templates;
using Router.Api.Protocols.Reading;

namespace Router.Api.Protocols.Anthropic;

/// <summary>Reads a request of <c>POST /v1/messages</c> or of its count of tokens.</summary>
internal static class MessageRequest
{
    public static AnswerRequest Read(in JsonFields body, SettingsReader reader, HostedReader tools)
    {
        foreach (var missing in (ReadOnlySpan<string>)["container", "mcp_servers"])
            if (body.HasSome(missing))
                throw ApiErrors.Unsupported(missing,
                    $"Unsupported parameter: '{missing}'. Send 'tools' for the client to run. The mesh's own MCP servers are for /v1/responses.");
        var settings = reader.ReadCommon(body);
        if (settings.Trace)
            throw ApiErrors.Unsupported("mesh.trace", "Unsupported value: 'mesh.trace' is for /v1/chat/completions and /v1/completions.");
        if (body.Object("metadata")?.Has("user_id") == true)
            body.Ignore("metadata");
        var (turns, parts, end) = MessageTurns.Read(body);
        var grammar = ReadGrammar(body);
        if (grammar is not null && end == ChatEnd.Open)
            throw ApiErrors.Unsupported("output_config.format", "Unsupported value: 'output_config.format' cannot be used to continue a final assistant message.");
        var hosted = MessageTools.ReadHosted(body, tools);
        settings = settings with
        {
            MaxTokens = reader.ReadMaxTokens(body, "max_tokens"),
            Stops = SettingsReader.ReadStops(body, "stop_sequences"),
            NamesStop = true,
            Form = AnswerForm.Of(grammar, MessageTools.Read(body, tools, hosted.HasWork), ReadThinking(body)) with { ThoughtBudget = ThoughtLimit.Read(body) },
        };
        var chat = new AnswerInput.Chat("messages", turns, end, SettingsReader.ReadTruncates(body));
        return new("msg_", chat, reader.WithEnding(body, settings)) { Parts = parts, Hosted = hosted };
    }

    private static JsonObject ReadThinking(in JsonFields body)
    {
        if (body.Object("thinking") is { } thinking)
            _ = thinking.Name("type", "enabled", "disabled", "adaptive", "between_tools") ?? throw ApiErrors.Missing("thinking.type");
        var variables = TemplateVariables.Read(body);
        // Templates know no effort above "high".
        if (body.Object("output_config")?.Text("effort") is { Length: > 0 } effort)
            variables.TryAdd(TemplateVariables.Effort, effort is "low" or "medium" ? effort : "high");
        return variables;
    }

    /// <summary><c>output_format</c> is the older name.</summary>
    private static OutputFormat? ReadGrammar(in JsonFields body)
    {
        if ((body.Object("output_config")?.Object("format") ?? body.Object("output_format")) is not { } format)
            return null;
        _ = format.OneOf("type", ("json_schema", true)) ?? throw ApiErrors.Missing(format.Path("type"));
        return format.TryGet("schema", out var schema) ? OutputFormat.OfSchema(schema, format.Path("schema")) : throw ApiErrors.Missing(format.Path("schema"));
    }
}
