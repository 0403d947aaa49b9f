using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using Mesh.Contracts.Requests;

namespace Router.Api.Http.OpenApi;

// Descriptions of Ollama's requests and responses. Durations are in nanoseconds.

public record OllamaModelRequest
{
    [Required, Description("A name from /api/tags. `name` is accepted as its older spelling.")] public string? Model { get; init; }
}

public record OllamaLoadingRequest : OllamaModelRequest
{
    [Description("How long the model stays loaded: seconds, or a duration such as `5m`. Negative means no time limit.")] public JsonElement? KeepAlive { get; init; }
}

public record OllamaAnswerRequest : OllamaLoadingRequest
{
    [DefaultValue(true)] public bool? Stream { get; init; }
    [Description("`json`, or a JSON schema.")] public JsonElement? Format { get; init; }
    [Description("A boolean, or `low`, `medium`, `high` or `max`. Refused for a model without reasoning.")] public JsonElement? Think { get; init; }
    [DefaultValue(true), Description("Drop the oldest turns of a conversation that is too long.")] public bool? Truncate { get; init; }
    public bool? Logprobs { get; init; }
    [Range(0, 20)] public int? TopLogprobs { get; init; }
    [Description("temperature, top_k, top_p, min_p, typical_p, seed, stop, num_predict, repeat_penalty, repeat_last_n, presence_penalty "
        + "and frequency_penalty. Others are ignored.")]
    public JsonElement? Options { get; init; }
    public MeshRequest? Mesh { get; init; }
}

public sealed record OllamaChatRequest : OllamaAnswerRequest
{
    [Description("Without messages, the model is loaded, or unloaded if keep_alive is 0.")] public IReadOnlyList<OllamaMessage>? Messages { get; init; }
    public IReadOnlyList<JsonElement>? Tools { get; init; }
}

public sealed record OllamaGenerateRequest : OllamaAnswerRequest
{
    [Description("Without a prompt, the model is loaded, or unloaded if keep_alive is 0.")] public string? Prompt { get; init; }
    public string? System { get; init; }
    [Description("Base64. Each replaces an `[img]` of the prompt, or stands before it.")] public IReadOnlyList<string>? Images { get; init; }
    [Description("The text after the gap, for a model with the capability `insert`.")] public string? Suffix { get; init; }
    [Description("Do not apply the chat template.")] public bool? Raw { get; init; }
    [Description("The context of an earlier answer, to continue from it.")] public IReadOnlyList<int>? Context { get; init; }
}

public sealed record OllamaEmbedRequest : OllamaLoadingRequest
{
    [Description("A string, or an array of up to 2,048 strings.")] public JsonElement? Input { get; init; }
    [DefaultValue(true), Description("Cut a text that is longer than the context.")] public bool? Truncate { get; init; }
    public int? Dimensions { get; init; }
    public MachinesRequest? Mesh { get; init; }
}

public sealed record OllamaEmbeddingRequest : OllamaLoadingRequest
{
    public string? Prompt { get; init; }
    public MachinesRequest? Mesh { get; init; }
}

public sealed record OllamaPullRequest
{
    [Required, Description("`hf.co/OWNER/REPO[:QUANT]`, an `hf:` name, or a model that the mesh has.")] public string? Model { get; init; }
    [DefaultValue(true), Description("Whether to ask the hub for a newer version.")] public bool? Update { get; init; }
    [DefaultValue(false), Description("Takes a newer version even if it loses on the checks.")] public bool? AcceptLoss { get; init; }
    [DefaultValue(true)] public bool? Stream { get; init; }
}

public sealed record OllamaCreateRequest(
    string Model, string From, string? System = null, string? Template = null, string? License = null,
    IReadOnlyDictionary<string, JsonElement>? Parameters = null, IReadOnlyList<OllamaMessage>? Messages = null,
    [property: Description("File names, each with the digest under which it was sent to /api/blobs.")]
    IReadOnlyDictionary<string, string>? Adapters = null,
    [property: Description("Creates nothing, and returns the `operation` for a proposal.")] bool DryRun = false, bool Stream = true);

public sealed record OllamaCopyRequest(string Source, string Destination);

public sealed record OllamaMessage(
    string Role, string? Content = null, string? Thinking = null, IReadOnlyList<OllamaCall>? ToolCalls = null, string? ToolName = null, string? ToolCallId = null,
    [property: Description("Base64. Each replaces an `[img]` of the content, or stands before it.")] IReadOnlyList<string>? Images = null);

public sealed record OllamaCall(OllamaFunction Function, string? Id = null);

public sealed record OllamaFunction(string Name, JsonElement Arguments, int? Index = null);

[Description("A chat has `message`; generate has `response` and `thinking`. In a stream, only the last line has the counts and durations.")]
public sealed record OllamaAnswer(
    string Model, DateTime CreatedAt, bool Done, OllamaMessage? Message = null, string? Response = null, string? Thinking = null, string? DoneReason = null,
    IReadOnlyList<JsonElement>? Logprobs = null, IReadOnlyList<int>? Context = null, long? TotalDuration = null, long? LoadDuration = null, int? PromptEvalCount = null,
    long? PromptEvalDuration = null, int? EvalCount = null, long? EvalDuration = null);

public sealed record OllamaEmbedResponse(string Model, IReadOnlyList<float[]> Embeddings, long TotalDuration, long LoadDuration, int PromptEvalCount);

public sealed record OllamaEmbeddingResponse(IReadOnlyList<float> Embedding);

public sealed record OllamaDetails(
    string ParentModel, string Format, string Family, IReadOnlyList<string> Families, string ParameterSize, string QuantizationLevel, int? ContextLength = null,
    int? EmbeddingLength = null);

public sealed record OllamaModel(
    string Name, string Model, long Size, string Digest, DateTime ModifiedAt, OllamaDetails Details, DateTime? ExpiresAt = null, long? SizeVram = null, int? ContextLength = null,
    IReadOnlyList<string>? Capabilities = null);

public sealed record OllamaModelList(IReadOnlyList<OllamaModel> Models);

public sealed record OllamaShowResponse(
    string Template, DateTime ModifiedAt, OllamaDetails Details, JsonElement ModelInfo, IReadOnlyList<string> Capabilities, string? Parameters = null, string? License = null,
    string? Modelfile = null, string? System = null, IReadOnlyList<OllamaMessage>? Messages = null,
    IReadOnlyList<RoleReport>? Members = null, IReadOnlyList<RoleReport>? LeftOut = null, JsonElement? ProjectorInfo = null);

public sealed record OllamaProgress(string Status, string? Digest = null, long? Total = null, long? Completed = null);

public sealed record OllamaVersion(string Version);

public sealed record OllamaError(string Error);
