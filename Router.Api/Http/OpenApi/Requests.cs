using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Requests;

namespace Router.Api.Http.OpenApi;

// Descriptions of what the endpoints read. Property names are the wire's; a test holds them to the readers.

public record SamplingRequest
{
    [JsonPropertyName("model"), Description("`mesh` (the default) or the name of an expert.")] public string? Model { get; init; }
    [JsonPropertyName("temperature"), DefaultValue(1d)] public double? Temperature { get; init; }
    [JsonPropertyName("top_p"), Range(0d, 1d), DefaultValue(1d)] public double? TopP { get; init; }
    [JsonPropertyName("top_k"), Range(-1, 1 << 20), Description("0 and -1 mean no limit.")] public int? TopK { get; init; }
    [JsonPropertyName("min_p"), Range(0d, 0.999), Description("Minimum probability, relative to the most probable token. Defaults to 0.05 unless top_p or top_k is given.")]
    public double? MinP { get; init; }
    [JsonPropertyName("typical_p"), Range(0d, 1d), Description("Locally typical sampling; 1 disables it.")] public double? TypicalP { get; init; }
    [JsonPropertyName("top_a"), Range(0d, 1d), Description("Drops tokens whose probability is below this times the square of the highest; 0 disables it.")]
    public double? TopA { get; init; }
    [JsonPropertyName("presence_penalty")] public double? PresencePenalty { get; init; }
    [JsonPropertyName("frequency_penalty")] public double? FrequencyPenalty { get; init; }
    [JsonPropertyName("repetition_penalty"), Description("1 disables the penalty.")] public double? RepetitionPenalty { get; init; }
    [JsonPropertyName("repeat_penalty"), Description("llama-server's name for repetition_penalty.")]
    public double? RepeatPenalty { get; init; }
    [JsonPropertyName("repeat_last_n"), Range(-1, 1 << 20), Description("Number of recent tokens that the penalties consider; -1 means all.")]
    public int? RepeatLastN { get; init; }
    [JsonPropertyName("logit_bias"), Description("Maps token ids or texts to a bias of -100 to 100. An array of pairs, as in llama-server, is also accepted.")]
    public JsonElement? LogitBias { get; init; }
    [JsonPropertyName("response_format"), Description("`{\"type\":\"json_object\"}`, or `json_schema` with a schema that constrains the answer.")]
    public JsonElement? ResponseFormat { get; init; }
    [JsonPropertyName("json_schema"), Description("A JSON schema, as in llama-server.")] public JsonElement? JsonSchema { get; init; }
    [JsonPropertyName("grammar"), MaxLength(1 << 16)]
    [Description("A GBNF grammar, as in llama.cpp. The answer matches its `root` rule. Cannot be combined with tools.")]
    public string? Grammar { get; init; }
    [JsonPropertyName("seed"), Description("-1 picks a random seed.")] public long? Seed { get; init; }
    [JsonPropertyName("n"), DefaultValue(1)] public int? N { get; init; }
    [JsonPropertyName("max_tokens"), Description("-1 means until the context window is full.")] public int? MaxTokens { get; init; }
    [JsonPropertyName("n_predict"), Description("llama-server's name for max_tokens.")] public int? NPredict { get; init; }
    [JsonPropertyName("min_tokens"), Description("Minimum number of tokens before the model may end the answer.")] public int? MinTokens { get; init; }
    [JsonPropertyName("ignore_eos"), Description("Never let the model end the answer.")] public bool? IgnoreEos { get; init; }
    [JsonPropertyName("n_indent"), Description("End the answer at the first later line with fewer leading spaces and tabs.")]
    public int? NIndent { get; init; }
    [JsonPropertyName("t_max_predict_ms"), Description("So many milliseconds after the first token, end the answer at the next line break.")]
    public int? MaxPredictMilliseconds { get; init; }
    [JsonPropertyName("n_probs"), Range(0, 20)]
    [Description("Return log probabilities as llama-server does: in the chat format, with this many `top_logprobs` and with token ids.")]
    public int? NProbs { get; init; }
    [JsonPropertyName("stop"), Description("A string, or an array of up to 1,024 strings.")] public JsonElement? Stop { get; init; }
    [JsonPropertyName("stream"), Description("With `return_progress`, the first events have `prompt_progress`.")]
    public bool? Stream { get; init; }
    [JsonPropertyName("stream_options")] public StreamOptions? StreamOptions { get; init; }
    [JsonPropertyName("cache_prompt"), Description("`false` reads the prompt anew, and neither saves nor copies its state.")]
    public bool? CachePrompt { get; init; }
    [JsonPropertyName("prompt_cache_retention"), Description("`in_memory` keeps the prompt's state off disks and other machines.")]
    public string? PromptCacheRetention { get; init; }
    [JsonPropertyName("service_tier"), Description("`flex` takes only idle room.")] public string? ServiceTier { get; init; }
    [JsonPropertyName("user"), Description("Identifies the session.")] public string? User { get; init; }
    [JsonPropertyName("mesh")] public MeshRequest? Mesh { get; init; }
}

public sealed record StreamOptions
{
    [JsonPropertyName("include_usage")] public bool? IncludeUsage { get; init; }
}

// SettingSchemas adds the settings of the token loop.
[Description("Mesh settings that override the defaults for this request.")]
public sealed record MeshRequest
{
    [JsonPropertyName("own_machines"), DefaultValue(false), Description(MachinesRequest.Help)] public bool? OwnMachines { get; init; }
    [JsonPropertyName("trace"), Description("Report each token's experts and weights.")] public bool? Trace { get; init; }
    [JsonPropertyName("background"), Description("Run as a background request: user requests go first, and it is left out of the traffic statistics.")]
    public bool? Background { get; init; }

    [JsonPropertyName("detach"), Description("A streamed chat completion goes on without its client. The header x-mesh-answer has its id for /mesh/answers.")]
    public bool? Detach { get; init; }

    [JsonPropertyName("spare_only")]
    [Description("As background, but refused with no_room where it would push a model or a conversation out of memory.")]
    public bool? SpareOnly { get; init; }
    [JsonPropertyName("read_ahead"), Description("Only read the prompt into the cache, while the model is idle. The answer has its usage and no tokens.")]
    public bool? ReadAhead { get; init; }
    [JsonPropertyName("learning"), DefaultValue(true), Description("If false, feedback does not affect this answer, and ratings of it are not used for learning.")]
    public bool? Learning { get; init; }
    [JsonPropertyName("memory"), DefaultValue(true), Description("If false, the answer uses no memories. The header `x-mesh-memory: off` does the same.")]
    public bool? Memory { get; init; }
    [JsonPropertyName("hold"), Range(0, 256), DefaultValue(0)]
    [Description("Number of recent tokens that a stream holds back, in case an expert that wrote them fails an audit.")]
    public int? Hold { get; init; }
    [JsonPropertyName("approvals"), Description("In chat: by its id, whether each call that waits for approval may run.")]
    public IReadOnlyDictionary<string, bool>? Approvals { get; init; }
    [JsonPropertyName("events"), Description("Report retracted text in a chat or text stream as `mesh.rollback`.")] public bool? Events { get; init; }
    [JsonPropertyName("receipt"), Description("Return proof of how the answer was produced in `mesh.receipt`. Check it with `mesh verify`.")] public bool? Receipt { get; init; }
    [JsonPropertyName("gate_hash"), RegularExpression("^[0-9a-f]{64}$"), Description("The SHA-256 of a trained gate stored in governance, used for this request only.")]
    public string? GateHash { get; init; }
    [JsonPropertyName("label"), AllowedValues("trusted", "derived", "external"), Description("The answer gets this label or a less trusted one.")]
    public string? Label { get; init; }
    [JsonPropertyName("labels"), Description("Also return the answer's label in the body.")] public bool? Labels { get; init; }
    [JsonPropertyName("purpose"), MaxLength(64), Description("The purpose of the answer. Texts promoted for this purpose count as derived.")] public string? Purpose { get; init; }
    [JsonPropertyName("override"), MaxLength(128), Description("The id of the ledger entry that allows a blocked text once.")] public string? Override { get; init; }
    [JsonPropertyName("experts"), MinLength(1), MaxLength(16), Description("Use only these experts.")] public IReadOnlyList<string>? Experts { get; init; }
    [JsonPropertyName("consensus"), Range(1, 16), Description("Take this many samples, and return one that has the most common result.")] public int? Consensus { get; init; }
    [JsonPropertyName("race"), Range(1, RaceReport.MaxSamples), Description("So many idle replicas think, and the first to end answers. 1 is no race.")]
    public int? Race { get; init; }
    [JsonPropertyName("escalate"), Description("The model that answers when the members or samples of a consensus disagree.")] public string? Escalate { get; init; }
}

public sealed record ChatCompletionRequest : SamplingRequest
{
    [JsonPropertyName("messages"), Required, MinLength(1)] public IReadOnlyList<ChatMessageRequest> Messages { get; init; } = [];
    [JsonPropertyName("max_completion_tokens")] public int? MaxCompletionTokens { get; init; }
    [JsonPropertyName("tools"), MaxLength(512), Description("Tools of type `function` or `custom`, or `mcp` and `file_search` as in a response.")]
    public IReadOnlyList<JsonElement>? Tools { get; init; }
    [JsonPropertyName("prediction"), Description("`type` `content`, and as `content` a text that the answer will mostly repeat. It only makes the answer faster.")]
    public JsonElement? Prediction { get; init; }
    [JsonPropertyName("web_search_options"), Description("Allows the mesh's search, if it has one.")] public JsonElement? WebSearchOptions { get; init; }
    [JsonPropertyName("tool_choice"), Description("`none`, `auto`, `required`, or a function by name.")] public JsonElement? ToolChoice { get; init; }
    [JsonPropertyName("parallel_tool_calls"), DefaultValue(true)] public bool? ParallelToolCalls { get; init; }
    [JsonPropertyName("add_generation_prompt"), DefaultValue(true), Description("If false, no new answer is started, and a final assistant message is continued.")]
    public bool? AddGenerationPrompt { get; init; }
    [JsonPropertyName("continue_final_message"), Description("Continue the final assistant message.")] public bool? ContinueFinalMessage { get; init; }
    [JsonPropertyName("enable_thinking"), Description("Whether the model reasons before it answers, if its chat template supports that.")]
    public bool? EnableThinking { get; init; }
    [JsonPropertyName("reasoning_effort"), Description("Passed to the chat template. `none` turns reasoning off.")] public string? ReasoningEffort { get; init; }
    [JsonPropertyName("chat_template_kwargs"), Description("Additional variables for the chat template.")]
    public IReadOnlyDictionary<string, JsonElement>? ChatTemplateKwargs { get; init; }
    [JsonPropertyName("logprobs")] public bool? LogProbs { get; init; }
    [JsonPropertyName("top_logprobs"), Range(0, 20)] public int? TopLogProbs { get; init; }
}

public sealed record ChatMessageRequest
{
    [JsonPropertyName("role"), Description("`system`, `user`, `assistant` or `tool`. A message of an unknown role is read as the user's.")]
    public string Role { get; init; } = "user";
    [JsonPropertyName("content"), Description("A string, or an array of parts of type `text`, `image_url` or `file`. An image's `url` is a data URL, base64 or a URL.")]
    public JsonElement? Content { get; init; }
    [JsonPropertyName("reasoning_content"), Description("The assistant's earlier reasoning. The chat template decides whether the model reads it.")]
    public string? ReasoningContent { get; init; }
    [JsonPropertyName("tool_calls")] public IReadOnlyList<JsonElement>? ToolCalls { get; init; }
    [JsonPropertyName("tool_call_id")] public string? ToolCallId { get; init; }
    [JsonPropertyName("mesh")] public MessageLabelRequest? Mesh { get; init; }
}

[Description("Mesh settings of this message.")]
public sealed record MessageLabelRequest
{
    [JsonPropertyName("label"), AllowedValues("trusted", "derived", "external", "quarantined"), Description("The message gets this label or a less trusted one.")]
    public string? Label { get; init; }
}

public sealed record LabelsRequest
{
    [JsonPropertyName("completions"), Required, MaxLength(512), Description("Completion ids.")] public IReadOnlyList<string> Completions { get; init; } = [];
}

public sealed record CompletionRequest : SamplingRequest
{
    [JsonPropertyName("prompt"), Required, Description("A string, an array of strings, an array of tokens, or an array of arrays of tokens.")] public JsonElement Prompt { get; init; }
    [JsonPropertyName("echo"), Description("Include the prompt in the answer; with logprobs, score it. max_tokens may then be 0.")] public bool? Echo { get; init; }
    [JsonPropertyName("best_of"), Range(1, 20), Description("Answers to generate; the `n` most probable are returned. Also limited by Mesh__Router__MaxConcurrent.")]
    public int? BestOf { get; init; }
    [JsonPropertyName("logprobs"), Range(0, 20)] public int? LogProbs { get; init; }
    [JsonPropertyName("suffix"), Description("The text behind the answer, for a model that can fill in the middle.")] public string? Suffix { get; init; }
}

public sealed record ResponsesRequest
{
    [JsonPropertyName("model"), Description("`mesh` (the default) or the name of an expert.")] public string? Model { get; init; }
    [JsonPropertyName("input"), Description("A string, or items: `message`, `function_call`, `function_call_output`, `item_reference`, `reasoning`. "
        + "Messages and outputs may have parts of type `input_image` with an `image_url`, and `input_file`. May be left out with previous_response_id.")]
    public JsonElement? Input { get; init; }
    [JsonPropertyName("instructions")] public string? Instructions { get; init; }
    [JsonPropertyName("previous_response_id"), Description("The stored response to continue from.")] public string? PreviousResponseId { get; init; }
    [JsonPropertyName("store"), DefaultValue(true), Description("Store the response, so that it can be retrieved and continued.")] public bool? Store { get; init; }
    [JsonPropertyName("background"), Description("The response goes on without its client, who can poll it, stream it again or cancel it.")]
    public bool? Background { get; init; }
    [JsonPropertyName("stream"), Description("With `return_progress`, the first events have `prompt_progress`.")]
    public bool? Stream { get; init; }
    [JsonPropertyName("max_output_tokens")] public int? MaxOutputTokens { get; init; }
    [JsonPropertyName("temperature"), DefaultValue(1d)] public double? Temperature { get; init; }
    [JsonPropertyName("top_p"), Range(0d, 1d), DefaultValue(1d)] public double? TopP { get; init; }
    [JsonPropertyName("top_logprobs"), Range(0, 20)] public int? TopLogProbs { get; init; }
    [JsonPropertyName("include"), Description("`message.output_text.logprobs` returns log probabilities, and `file_search_call.results` the passages.")]
    public IReadOnlyList<string>? Include { get; init; }
    [JsonPropertyName("text"), Description("`format`: `text`, `json_object`, or `json_schema` with a name and a schema.")] public JsonElement? Text { get; init; }
    [JsonPropertyName("reasoning"), Description("`effort` is passed to the chat template. `none` turns reasoning off.")] public JsonElement? Reasoning { get; init; }
    [JsonPropertyName("tools"), MaxLength(512)]
    [Description("Tools of type `function`, `custom`, `namespace` or `file_search`; `mcp` and `web_search` if the mesh has them. Other hosted tools are left out.")]
    public IReadOnlyList<JsonElement>? Tools { get; init; }
    [JsonPropertyName("tool_choice"), Description("`none`, `auto`, `required`, a function by name, or `allowed_tools`.")] public JsonElement? ToolChoice { get; init; }
    [JsonPropertyName("parallel_tool_calls"), DefaultValue(true)] public bool? ParallelToolCalls { get; init; }
    [JsonPropertyName("truncation"), AllowedValues("auto", "disabled"), Description("`auto` drops the oldest turns if the conversation exceeds the context window.")]
    public string? Truncation { get; init; }
    [JsonPropertyName("metadata")] public IReadOnlyDictionary<string, string>? Metadata { get; init; }
    [JsonPropertyName("prompt_cache_retention"), Description("`in_memory` keeps the prompt's state off disks and other machines.")]
    public string? PromptCacheRetention { get; init; }
    [JsonPropertyName("service_tier"), Description("`flex` takes only idle room.")] public string? ServiceTier { get; init; }
    [JsonPropertyName("user")] public string? User { get; init; }
    [JsonPropertyName("mesh")] public MeshRequest? Mesh { get; init; }
}

public record CountTokensRequest
{
    [JsonPropertyName("model"), Description("`mesh` (the default) or the name of an expert.")] public string? Model { get; init; }
    [JsonPropertyName("messages"), Required, MinLength(1), Description("Messages of `user`, `assistant` and `system`. A final assistant message is continued.")]
    public IReadOnlyList<MessageRequestItem> Messages { get; init; } = [];
    [JsonPropertyName("system"), Description("A string, or an array of blocks of type `text`.")] public JsonElement? System { get; init; }
    [JsonPropertyName("tools"), MaxLength(512)]
    [Description("`name`, `description`, `input_schema`, `strict`; `web_search` if the mesh has one. Other hosted tools are left out.")]
    public IReadOnlyList<JsonElement>? Tools { get; init; }
    [JsonPropertyName("tool_choice"), Description("`type` is `auto`, `any`, `none`, or `tool` with a `name`; `disable_parallel_tool_use`.")] public JsonElement? ToolChoice { get; init; }
    [JsonPropertyName("thinking")]
    [Description("`type`: `disabled` turns reasoning off in the chat template; any other value turns it on. `budget_tokens` limits it.")]
    public JsonElement? Thinking { get; init; }
    [JsonPropertyName("output_config"), Description("`format`: `json_schema` with a `schema` that constrains the answer. `effort`: how much the model reasons.")]
    public JsonElement? OutputConfig { get; init; }
}

public sealed record MessagesRequest : CountTokensRequest
{
    [JsonPropertyName("max_tokens"), Description("-1 means until the context window is full.")] public int? MaxTokens { get; init; }
    [JsonPropertyName("stop_sequences"), MaxLength(1024)] public IReadOnlyList<string>? StopSequences { get; init; }
    [JsonPropertyName("stream")] public bool? Stream { get; init; }
    [JsonPropertyName("temperature"), DefaultValue(1d)] public double? Temperature { get; init; }
    [JsonPropertyName("top_p"), Range(0d, 1d), DefaultValue(1d)] public double? TopP { get; init; }
    [JsonPropertyName("top_k"), Range(-1, 1 << 20), Description("0 and -1 mean no limit.")] public int? TopK { get; init; }
    [JsonPropertyName("metadata"), Description("`user_id` is accepted and ignored.")] public JsonElement? Metadata { get; init; }
    [JsonPropertyName("mesh")] public MeshRequest? Mesh { get; init; }
}

public sealed record MessageRequestItem
{
    [JsonPropertyName("role"), Required, AllowedValues("user", "assistant", "system")] public string Role { get; init; } = "user";
    [JsonPropertyName("content"), Required, Description("A string, or an array of blocks: `text`, `image` with a `base64` or `url` source, "
        + "the assistant's `tool_use` and `thinking`, the user's `tool_result` with text and images.")]
    public JsonElement Content { get; init; }
}

public sealed record TokenizeRequest
{
    [JsonPropertyName("text")] public string? Text { get; init; }
    [JsonPropertyName("messages"), Description("A conversation, instead of a text.")] public IReadOnlyList<ChatMessageRequest>? Messages { get; init; }
    [JsonPropertyName("tools"), MaxLength(512), Description("As in chat, with `messages`.")] public IReadOnlyList<JsonElement>? Tools { get; init; }
    [JsonPropertyName("add_special"), Description("Prepend the BOS token if the model uses one.")] public bool? AddSpecial { get; init; }
    [JsonPropertyName("add_generation_prompt"), DefaultValue(true)] public bool? AddGenerationPrompt { get; init; }
    [JsonPropertyName("continue_final_message"), Description("Leave the final assistant message open.")] public bool? ContinueFinalMessage { get; init; }
    [JsonPropertyName("enable_thinking"), Description("As in chat.")] public bool? EnableThinking { get; init; }
    [JsonPropertyName("reasoning_effort"), Description("As in chat.")] public string? ReasoningEffort { get; init; }
    [JsonPropertyName("chat_template_kwargs"), Description("As in chat.")] public IReadOnlyDictionary<string, JsonElement>? ChatTemplateKwargs { get; init; }
    [JsonPropertyName("with_pieces"), Description("Also return each token's text.")] public bool? WithPieces { get; init; }
}

public sealed record DetokenizeRequest
{
    [JsonPropertyName("model")] public string? Model { get; init; }
    [JsonPropertyName("tokens"), Required] public IReadOnlyList<int> Tokens { get; init; } = [];
}

public sealed record RerankRequest
{
    [JsonPropertyName("model"), Description("`mesh` (the default) or the name of an expert.")] public string? Model { get; init; }
    [JsonPropertyName("query"), Required] public string Query { get; init; } = "";
    [JsonPropertyName("documents"), MinLength(1), MaxLength(2048), Description("Strings, or objects with a `text`. Required unless `texts` is given.")]
    public IReadOnlyList<JsonElement> Documents { get; init; } = [];
    [JsonPropertyName("texts"), MinLength(1), MaxLength(2048), Description("In place of `documents`. The answer is then an array of `index` and `score`, best first.")]
    public IReadOnlyList<string>? Texts { get; init; }
    [JsonPropertyName("return_text"), DefaultValue(false), Description("With `texts`: each result has its `text` too.")] public bool? ReturnText { get; init; }
    [JsonPropertyName("raw_scores"), DefaultValue(false), Description("With `texts`: the cosine or the reranker's own output, not scaled to 0 to 1.")]
    public bool? RawScores { get; init; }
    [JsonPropertyName("top_n"), Description("Number of top results to return. Defaults to all.")] public int? TopN { get; init; }
    [JsonPropertyName("truncate"), DefaultValue(false), Description("Cut a document that is too long, instead of refusing the request.")]
    public bool? Truncate { get; init; }
    [JsonPropertyName("max_tokens_per_doc"), Description("Cut each document to so many tokens.")] public int? MaxTokensPerDocument { get; init; }
    [JsonPropertyName("return_documents"), DefaultValue(true)] public bool? ReturnDocuments { get; init; }
    [JsonPropertyName("mesh")] public MachinesRequest? Mesh { get; init; }
}

public sealed record EmbeddingRequest
{
    [JsonPropertyName("model"), Description("Defaults to `mesh`.")] public string? Model { get; init; }
    [JsonPropertyName("input"), Required, Description("A string, an array of strings, an array of tokens, or an array of arrays of tokens.")] public JsonElement Input { get; init; }
    [JsonPropertyName("encoding_format"), AllowedValues("float", "base64")] public string? EncodingFormat { get; init; }
    [JsonPropertyName("dimensions"), Description("Truncate the vectors to this many dimensions and normalise them again.")] public int? Dimensions { get; init; }
    [JsonPropertyName("truncate"), DefaultValue(false), Description("Cut a text that is too long, instead of refusing the request.")]
    public bool? Truncate { get; init; }
    [JsonPropertyName("mesh")] public MachinesRequest? Mesh { get; init; }
}
