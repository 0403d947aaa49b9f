using System.Text.Json.Nodes;
using Mesh.Contracts.Servers;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.Ollama;

/// <param name="version">Null for a build without a number.</param>
internal sealed class OllamaProgram(ServerHttp http, Version? version) : ServerProgram(http, "Ollama")
{
    /// <summary>Before 0.30, Ollama runs these in its own engine, unless they have a projector in a separate file.</summary>
    private static readonly HashSet<string> EngineFamilies =
    [
        "deepseek2", "deepseekocr", "gemma3", "gemma3n", "gemma4", "glm4moelite", "glmocr", "gpt-oss", "gptoss", "laguna", "lfm2", "lfm2moe", "llama4", "mistral3", "mllama",
        "nemotron_h", "nemotron_h_moe", "nemotron_h_omni", "olmo3", "qwen25vl", "qwen3", "qwen35", "qwen35moe", "qwen3moe", "qwen3next", "qwen3vl", "qwen3vlmoe",
    ];

    private static readonly Version RefusesLongPrompts = new(0, 12, 6), RendersImageMarks = new(0, 23, 4), RunsLlamaServer = new(0, 30), FormatsWithoutReasoning = new(0, 31, 2);
    private static readonly Version RefusesTypicalP = new(0, 34, 1);
    private readonly OllamaModels _models = new(http);

    public Version? Version => version;

    public override Task<IReadOnlyList<KnownModel>> ListAsync(CancellationToken cancellationToken) => _models.ListAsync(cancellationToken);

    public override async Task<OpenAnswer> OpenAsync(ServerRequest request, KnownModel model, CancellationToken cancellationToken)
    {
        var (known, parser) = ((OllamaModel)model, new OllamaParser(request));
        RefuseUnsupported(request, known, parser.PromptField);
        var body = BodyOf(request, known);
        if (request.Continues)
        {
            // Many templates close the last message. So the text is put after the prompt of a new answer.
            (body["prompt"], body["raw"]) = (await RenderAsync(body, cancellationToken) + request.Messages[^1].Texts[0], true);
            body.Remove("messages");
        }
        if (request is { Schema: not null, Prompt: null } && DelaysSchema(request, known))
        {
            var hasReasoned = false;
            parser.Check = piece => Refuse.If(!(hasReasoned |= piece.Kind == ServerEventKind.Reasoning) && piece.Kind == ServerEventKind.Text,
                Refusals.Schema, "enforce a schema unless this model reasons first", request.Thinks() == false ? "Turn reasoning on" : "Turn reasoning off");
        }
        parser.Check += Refuse.BeyondBudget(request);
        try
        {
            return await Http.OpenAsync(body.ContainsKey("prompt") ? "api/generate" : "api/chat", body, parser, cancellationToken);
        }
        catch (ServerException fault) when (parser.EndsAtRepeats(fault.Message))
        {
            // Ollama had held all tokens back, as it does inside a call. So the answer is empty.
            return new(new(), parser);
        }
    }

    public override async Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken)
    {
        Refuse.If(request.Query is not null, "query", "rank texts", "Compare embeddings instead");
        Refuse.If(request.Texts.Contains(""), "input", "embed an empty text");
        var body = Begin(request.Model, request.KeepAlive);
        if (!request.IsRaw)
        {
            (body["input"], body["truncate"]) = (ClientJson.Texts(request.Texts), request.Truncates);
            var reply = await Http.PostAsync("api/embed", body, "input", cancellationToken);
            return VectorCheck.Of(request, [.. reply.At("embeddings").Items().Select(vector => vector.Vector())], reply.At("prompt_eval_count").Int());
        }
        var vectors = new List<float[]>();
        foreach (var text in request.Texts)
        {
            body["prompt"] = text;
            vectors.Add((await Http.PostAsync("api/embeddings", body, "prompt", cancellationToken)).At("embedding").Vector());
        }
        return VectorCheck.Of(request, vectors, 0);
    }

    public override Task UnloadAsync(KnownModel model, CancellationToken cancellationToken) =>
        Http.PostAsync("api/generate", Begin(model.Listed.Name, TimeSpan.Zero), "model", cancellationToken);

    private static JsonObject Begin(string model, TimeSpan? keepAlive) =>
        keepAlive is { } time ? new() { ["model"] = model, ["keep_alive"] = time < TimeSpan.Zero ? -1 : time.TotalSeconds } : new() { ["model"] = model };

    private void RefuseUnsupported(ServerRequest request, OllamaModel model, string promptField)
    {
        RefuseCommon(request, model.Listed);
        Refuse.TrailingAssistant(request);
        Refuse.OtherVariables(request);
        Refuse.If(version is not null && version < RefusesLongPrompts && !request.Truncates, promptField, "be kept from cutting a long prompt in this version", "Update Ollama");
        Refuse.If(request is { Prompt: null or "", Messages: [] }, promptField, "answer an empty prompt", "Give a text");
        Refuse.If(request.Grammar is not null, "grammar", advice: "Give a JSON schema instead");
        Refuse.If(request.Schema is not null && !model.IsGguf, Refusals.Schema, "enforce a schema with MLX");
        Refuse.If(request.Tools.Count > 0 && !model.Listed.CallsTools, "tools", "show tools to a model whose template has none");
        Refuse.If(request.MustCall, "tool_choice", "force a call", "Set it to 'auto'");
        Refuse.If(request.Suffix is { Length: > 0 } && !model.Fills, "suffix", "fill a gap with this model");
        Refuse.If(!PlacesImages(model) && request.Messages.Any(message => message.Texts.Skip(1).SkipLast(1).Any(text => !string.IsNullOrWhiteSpace(text))),
            "messages", "put text between the images of one message", "Give each image its own message");
        // Its runner would crash.
        Refuse.If(model.HasProjector && version < RunsLlamaServer && request.Messages.Any(message => message.Images.Any(image => image.Span.StartsWith("RIFF"u8))),
            "messages", "read WebP for this model", "Send a PNG or JPEG file");
        var reasons = model.Listed.Reasons && (model.IsHarmony || request.Thinks() != false);
        Refuse.If(reasons && request.ReasoningBudget == 0, Refusals.Budget, "limit reasoning");
        Refuse.If(reasons && request.Effort() is not (null or "low" or "medium" or "high"), Refusals.Effort, advice: "Set it to 'low', 'medium' or 'high'");
        Refuse.ContinuingIf(request.Continues && (reasons || request.Tools.Count > 0 || request.HasImages()), "an answer with reasoning, tools or images");
    }

    private JsonObject BodyOf(ServerRequest request, OllamaModel model)
    {
        var isEngine = !model.IsGguf || (version < RunsLlamaServer && !model.HasProjector && EngineFamilies.Contains(model.Listed.Architecture));
        var table = isEngine ? OptionTable.OllamaEngine : version < RefusesTypicalP ? OptionTable.OllamaWithTypicalP : OptionTable.Ollama;
        var options = table.Translate(request.Options, model.Listed.ContextLength, Refuse);
        options["num_predict"] = request.TokenBound;
        if (request.Stops.Count > 0)
            options["stop"] = ClientJson.Texts(request.Stops.Union(model.Stops));
        var body = Begin(request.Model, request.KeepAlive);
        // By default, Ollama cuts into a long message, and forgets the prompt when the context is full.
        (body["options"], body["truncate"]) = (options, false);
        // Later versions load the model again whenever a request differs in this from the one before, as those of other clients would.
        if (version < RunsLlamaServer)
            body["shift"] = false;
        if (request.Prompt is null)
            body["messages"] = OllamaMessages.Of(request.Messages.SkipLast(request.Continues ? 1 : 0), PlacesImages(model));
        else
            (body["prompt"], body["suffix"], body["raw"]) = (request.Prompt, request.Suffix, string.IsNullOrEmpty(request.Suffix));
        if (model.Listed.Reasons)
            body["think"] = request.Prompt is not null || request.Thinks() == false ? false : (JsonNode?)request.Effort() ?? request.Thinks();
        if (request.Tools.Count > 0)
            body["tools"] = ClientJson.Tools(request);
        if (request.Schema is not null)
            body["format"] = SchemaSupport.Read(request, Refuse);
        if (request.LogProbabilities is { } count)
            (body["logprobs"], body["top_logprobs"]) = (true, count);
        return body;
    }

    private bool PlacesImages(OllamaModel model) => !model.HasRenderer || version >= RendersImageMarks;

    /// <summary>Ollama then turns the schema on where the reasoning ends, and never if there is none.</summary>
    private bool DelaysSchema(ServerRequest request, OllamaModel model) => model.Listed.Reasons
        && (request.Thinks() != false || ((model.HasParser || model.IsHarmony) && model.Listed.Architecture != "gemma4" && version < FormatsWithoutReasoning));

    private async Task<string> RenderAsync(JsonObject chat, CancellationToken cancellationToken)
    {
        var body = chat.DeepClone().AsObject();
        // A version that does not know the field writes one token.
        (body["_debug_render_only"], body["stream"], body["options"]!["num_predict"]) = (true, false, 1);
        var prompt = (await Http.PostAsync("api/chat", body, "messages", cancellationToken)).At("_debug_info").At("rendered_template").Text();
        Refuse.ContinuingIf(prompt.Length == 0, "this conversation");
        return prompt;
    }
}
