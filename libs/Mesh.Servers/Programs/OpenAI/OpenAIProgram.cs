using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Contracts.Steps;
using Mesh.Servers.Fields;
using Mesh.Servers.Wire;

namespace Mesh.Servers.Programs.OpenAI;

/// <summary>What the servers with OpenAI's API share.</summary>
internal abstract class OpenAIProgram(ServerHttp http, OptionTable options, string name, string? phrase = null) : ServerProgram(http, name, phrase)
{
    protected virtual string[] ReasoningFields => ["reasoning_content"];

    protected virtual bool Ranks => true;

    public override async Task<IReadOnlyList<KnownModel>> ListAsync(CancellationToken cancellationToken)
    {
        var entries = (await Http.GetAsync("v1/models", cancellationToken)).At("data").Models().ToArray();
        var byName = entries.Select(ModelOf).ToLookup(model => model.Name);
        return [.. entries.Select(entry => (ModelOf(entry), byName[entry.At("parent").Text()].FirstOrDefault()) switch
        {
            ({ ContextLength: 0 } model, { } parent) => new Adapter(model with { ContextLength = parent.ContextLength }),
            var (model, _) => new KnownModel(model),
        })];
    }

    public override async Task<ServerVectors> EmbedAsync(ServerTexts request, CancellationToken cancellationToken)
    {
        var ranks = request.Query is not null;
        Refuse.If(ranks && !Ranks, "query", "rank texts", "Compare embeddings instead");
        var field = ranks ? "documents" : "input";
        var body = new JsonObject { ["model"] = request.Model, [field] = ClientJson.Texts(request.Texts), [ranks ? "query" : "encoding_format"] = request.Query ?? "float" };
        var reply = await Http.AskAsync(ranks ? "v1/rerank" : "v1/embeddings", body, cancellationToken);
        Refuse.If(LacksRoute(reply), "model", ranks ? "rank with it" : "embed with it", "Start that server for this task");
        var entries = reply.Expect(field).At(ranks ? "results" : "data").Items().Take(request.Texts.Count + 1).OrderBy(entry => entry.At("index").Int()).ToArray();
        if (entries.Where((entry, i) => entry.At("index").Int() != i).Any())
            throw Faults.Invalid("invalid vectors");
        var usage = reply.Body.At("usage");
        return VectorCheck.Of(request with { IsRaw = false }, [.. entries.Select(entry => ranks ? [entry.At("relevance_score").GetSingle()] : entry.At("embedding").Vector())],
            (usage.At("prompt_tokens").Exists() ? usage.At("prompt_tokens") : usage.At("total_tokens")).Int());
    }

    protected static ServerModel ModelOf(JsonElement entry) => new(entry.At("id").Text())
    {
        ContextLength = Math.Max(entry.At("max_model_len").Int(), entry.At("context_length").Int()),
        Sees = entry.At("architecture").At("input_modalities") is { ValueKind: JsonValueKind.Array } inputs ? inputs.Has("image") : null,
        CallsTools = true,
    };

    /// <param name="field">Where the reply has the number.</param>
    protected async Task<int?> CountAtAsync(string path, string field, ServerRequest request, CancellationToken cancellationToken)
    {
        var body = new JsonObject { ["model"] = request.Model, ["messages"] = ChatMessages.Of(request.Messages, ReasoningFields) };
        if (request.Tools.Count > 0)
            body["tools"] = ClientJson.Tools(request);
        AddTemplateFields(body, request);
        var reply = await Http.AskAsync(path, body, cancellationToken);
        return reply.Status == 200 && reply.Body.At(field).Int() is > 0 and <= ServerLimits.MaxTokenCount and var tokens ? tokens : null;
    }

    protected static string PathOf(ServerRequest request) => request.Prompt is null ? "v1/chat/completions" : "v1/completions";

    /// <summary>The options, and the fields that OpenAI has.</summary>
    protected JsonObject BodyOf(ServerRequest request, ServerModel model, JsonNode? schema)
    {
        var body = options.Translate(request.Options, model.ContextLength, Refuse);
        (body["model"], body["max_tokens"], body["stream"], body["stream_options"]) = (request.Model, request.TokenBound, true, new JsonObject { ["include_usage"] = true });
        if (request.Prompt is null)
            body["messages"] = ChatMessages.Of(request.Messages, ReasoningFields);
        else
            body["prompt"] = request.Prompt;
        if (request.Suffix is { Length: > 0 })
            body["suffix"] = request.Suffix;
        if (options.TakesCaching && request.Caching == PromptCaching.Off)
            body["cache_prompt"] = false;
        if (options.TakesCaching && request.Caching == PromptCaching.InMemory)
            body["prompt_cache_retention"] = "in_memory";
        if (request.Stops.Count > 0)
            body["stop"] = ClientJson.Texts(request.Stops);
        if (request.Tools.Count > 0)
            (body["tools"], body["tool_choice"]) = (ClientJson.Tools(request), request.MustCall ? "required" : "auto");
        if (request.Tools.Count > 0 && request.CallsOnce)
            body["parallel_tool_calls"] = false;
        if (schema is not null)
            body["response_format"] = new JsonObject
            {
                ["type"] = "json_schema",
                ["json_schema"] = new JsonObject { ["name"] = "answer", ["schema"] = schema, ["strict"] = !request.IsSchemaLoose },
            };
        if (request.LogProbabilities is { } count)
        {
            body["logprobs"] = true;
            // With 0, llama-server lists nothing at all.
            body[request.Prompt is null ? "top_logprobs" : "logprobs"] = Math.Max(count, 1);
        }
        return body;
    }

    protected static void AddCacheSalt(JsonObject body, ServerRequest request)
    {
        if (request.CacheSalt is { } salt)
            body["cache_salt"] = salt;
    }

    /// <summary>The fields that vLLM added, and that llama-server and the mesh have too.</summary>
    protected static void AddTemplateFields(JsonObject body, ServerRequest request)
    {
        if (request.Variables.Count > 0)
            body["chat_template_kwargs"] = request.Variables.DeepClone();
        if (request.Messages is [.., { Role: "assistant" }])
            (body["continue_final_message"], body["add_generation_prompt"]) = (request.Continues, !request.Continues);
    }

    /// <summary>vLLM refuses a limit above the room in the context, and so do others. Without a limit they fill that room, which is then the smaller one.</summary>
    protected async Task<OpenAnswer> OpenWithinRoomAsync(ServerRequest request, ServerModel model, JsonObject body, ChunkParser parser, CancellationToken cancellationToken)
    {
        ApiException? first = null;
        if (request.Prompt is not null || SendsLimit(request, model))
            try
            {
                return await Http.OpenAsync(PathOf(request), body, parser, cancellationToken);
            }
            catch (ApiException refusal) when (TokenLimit.MayBeTooHigh(refusal))
            {
                // If the prompt alone is too long, the next reply says so.
                first = refusal;
            }
        // Without the field, a text would get 16 tokens. vLLM takes null there, and SGLang only a number.
        if (request.Prompt is null)
            body.Remove("max_tokens");
        else
            body["max_tokens"] = TokenLimit.RoomOf(first!);
        parser.AppliesLimit = true;
        try
        {
            return await Http.OpenAsync(PathOf(request), body, parser, cancellationToken);
        }
        catch (ApiException refusal) when (first is not null && refusal.Code != Faults.TooLong && TokenLimit.IsNamedIn(refusal))
        {
            // The server needs a number, so its first refusal is the one that concerns the client.
            throw first;
        }
    }

    /// <summary>A chat has no limit if the client gave none, or if the context ends first.</summary>
    protected virtual bool SendsLimit(ServerRequest request, ServerModel model) =>
        request.MaxTokens is not null && (model.ContextLength == 0 || request.MaxTokens < model.ContextLength);

    /// <summary>vLLM has only the routes that its model can serve.</summary>
    private static bool LacksRoute(JsonReply reply) =>
        reply.Status == 404 && (reply.Body.At("detail").Text() == "Not Found" || reply.Body.At("error").At("message").Text() == "Not Found");

    /// <summary>A LoRA adapter. vLLM and SGLang list it with a parent, and without a context of its own.</summary>
    protected sealed record Adapter(ServerModel Listed) : KnownModel(Listed);
}
