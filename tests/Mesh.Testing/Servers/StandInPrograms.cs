using System.Text.Json.Nodes;

namespace Mesh.Testing.Servers;

/// <summary>vLLM, SGLang and LM Studio, after their sources or documents. A model named "reasons" reasons, and one named "sees" takes images.</summary>
public static class StandInPrograms
{
    public const int ContextLength = 1024;

    private const string Common = "model messages prompt max_tokens stream stream_options stop temperature top_p top_k seed presence_penalty frequency_penalty logit_bias "
        + "tools tool_choice parallel_tool_calls response_format logprobs top_logprobs";

    private const string Extended = $"{Common} min_p repetition_penalty ignore_eos min_tokens stop_token_ids skip_special_tokens "
        + "chat_template_kwargs reasoning_effort continue_final_message cache_salt";

    private const string OfVllm = $"{Extended} add_generation_prompt structured_outputs guided_grammar thinking_token_budget";

    private static readonly string[] Answer = ["The", " capital", " is", " Rome", "."];

    public static StandInServer AsVllm(this StandInServer server)
    {
        server.Routes["/v1/models"] = call => call.JsonAsync(new { data = server.Models.Select(id => new { id, owned_by = "vllm", max_model_len = ContextLength }) });
        server.Routes[StandInServer.Chat] = server.Routes["/v1/completions"] = call => (TokensOf(call), (int?)call.Body["max_tokens"]) switch
        {
            (_, > ContextLength and var max) =>
                call.ErrorAsync(400, $"max_tokens={max} cannot be greater than max_model_len={ContextLength}."),
            (var tokens and >= ContextLength, _) =>
                call.ErrorAsync(400, $"This model's maximum context length is {ContextLength} tokens. However, your request has {tokens} input tokens."),
            var (tokens, max) when max > ContextLength - tokens => call.ErrorAsync(400, $"'max_tokens' or 'max_completion_tokens' is too large: {max}. "
                + $"This model's maximum context length is {ContextLength} tokens and your request has {tokens} input tokens."),
            _ => AnswerAsync(call, OfVllm, "reasoning"),
        };
        server.Routes["/v1/embeddings"] = EmbedAsync;
        return server;
    }

    public static StandInServer AsSglang(this StandInServer server)
    {
        server.Routes["/v1/models"] = call =>
            call.JsonAsync(new { data = server.Models.Select(id => new { id, owned_by = "sglang", max_model_len = ContextLength }) });
        server.Routes[StandInServer.Chat] = server.Routes["/v1/completions"] = call => RefusalOfSglang(call) is { } message
            ? call.JsonAsync(new { @object = "error", message, code = 400 }, 400)
            : AnswerAsync(call, $"{Extended} ebnf lora_path", "reasoning_content");
        server.Routes["/v1/embeddings"] = EmbedAsync;
        return server;
    }

    public static StandInServer AsLmStudio(this StandInServer server, string byDefault = "on", string options = "off on")
    {
        var reasoning = new { @default = byDefault, allowed_options = options.Split(' ') };
        server.Routes["*"] = call => call.JsonAsync(new { error = $"Unexpected endpoint or method. (GET {call.Path})" });
        server.Routes["/api/v1/models"] = call => call.JsonAsync(new
        {
            models = server.Models.Select(key => new
            {
                key,
                type = key == "embeds" ? "embedding" : "llm",
                loaded_instances = new[] { new { id = key, config = new { context_length = ContextLength, parallel = 4 } } },
                capabilities = new { vision = key == "sees", reasoning = key == "reasons" ? reasoning : null },
            }),
        });
        server.Routes["/api/v1/models/unload"] = call => call.JsonAsync(call.Body);
        server.Routes[StandInServer.Chat] = server.Routes["/v1/completions"] = call => TokensOf(call) < ContextLength
            ? AnswerAsync(call, $"{Common} repeat_penalty ttl reasoning_effort", "reasoning_content")
            : call.JsonAsync(new { error = $"Trying to keep the first {TokensOf(call)} tokens. The model is loaded with context length of only {ContextLength} tokens." }, 400);
        server.Routes["/v1/embeddings"] = EmbedAsync;
        return server;
    }

    /// <summary>A proxy has a list of its own, which names neither the program nor the context.</summary>
    public static StandInServer BehindProxy(this StandInServer server)
    {
        server.Routes["/v1/models"] = call => call.JsonAsync(new { data = server.Models.Select(id => new { id, owned_by = "openai" }) });
        return server;
    }

    /// <summary>Lists the model "tuned" as vLLM and SGLang list a LoRA adapter.</summary>
    public static StandInServer WithAdapter(this StandInServer server, string owner)
    {
        server.Routes["/v1/models"] = call => call.WriteAsync($$"""
            {"data":[{"id":"model","owned_by":"{{owner}}","parent":null,"max_model_len":{{ContextLength}}},
                     {"id":"tuned","owned_by":"{{owner}}","parent":"model","max_model_len":null}]}
            """);
        return server;
    }

    private static string? RefusalOfSglang(StandInCall call) => (call.Path, TokensOf(call), (long?)call.Body["max_tokens"]) switch
    {
        (not StandInServer.Chat, _, null) => "max_tokens: Input should be a valid integer",
        (StandInServer.Chat, _, > ContextLength and var max) =>
            $"max_completion_tokens is too large: {max}.This model supports at most {ContextLength} completion tokens.",
        (_, >= ContextLength and var tokens, _) =>
            $"The input ({tokens} tokens) is longer than the model's context length ({ContextLength} tokens).",
        var (_, tokens, max) when tokens + max >= ContextLength =>
            $"Requested token count exceeds the model's maximum context length of {ContextLength} tokens. You requested a total of "
            + $"{tokens + max} tokens: {tokens} tokens from the input messages and {max} tokens for the completion.",
        _ => null,
    };

    private static int TokensOf(StandInCall call) => (call.Body["messages"] ?? call.Body["prompt"])!.ToJsonString().Split(' ').Length;

    private static async Task AnswerAsync(StandInCall call, string fields, string reasoningField)
    {
        var (body, model) = (call.Body, (string?)call.Body["model"]);
        var content = body["messages"]?.AsArray()[^1]!["content"];
        // The real programs would ignore it, and no test would notice.
        if (body.Select(field => field.Key).Except(fields.Split(' ')).FirstOrDefault() is { } unknown)
            await call.ErrorAsync(500, $"The field {unknown} is not documented.");
        else if (content is JsonArray parts)
            await (model == "sees" ? call.AnswerAsync($"{parts.ToJsonString().Sum(letter => letter)}") : call.ErrorAsync(400, $"{model} is not a multimodal model"));
        else if (body["tools"]?[0]!["function"]!["name"] is { } name)
        {
            await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, id = "1", function = new { name } } } });
            foreach (var arguments in new[] { "{\"city\":", "\"Paris\"}" })
                await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, function = new { arguments } } } });
            await call.EndAsync(3, "tool_calls");
        }
        else if (body["response_format"]?["json_schema"]?["schema"] is not null)
            await call.AnswerAsync("{\"city\":", "\"Rome\"}");
        else
        {
            var isOff = (bool?)body["chat_template_kwargs"]?["enable_thinking"] == false || (string?)body["reasoning_effort"] == "none";
            if (model == "reasons" && !isOff)
                await call.DeltaAsync(new JsonObject { [reasoningField] = "Well." });
            var written = (bool?)body["continue_final_message"] == true ? content!.ToString().Length : 0;
            await call.AnswerAsync([.. Answer.SkipWhile(piece => (written -= piece.Length) >= 0).TakeWhile(piece => piece != (string?)body["stop"]?[0])]);
        }
    }

    private static Task EmbedAsync(StandInCall call) => call.JsonAsync(new
    {
        data = call.Body["input"]!.AsArray().Select((text, index) => new { index, embedding = new[] { text!.ToString().Length, 4f } }).Reverse(),
        usage = new { prompt_tokens = 2 },
    });
}
