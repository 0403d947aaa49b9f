using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Router.Api.Http.OpenApi;

// Descriptions of what the routes under /mesh read.

public sealed record RegisterExpertRequest
{
    [JsonPropertyName("id"), Required, RegularExpression("[a-z0-9]([a-z0-9._-]{0,62}[a-z0-9])?")] public string Id { get; init; } = "";
    [JsonPropertyName("model_path"), Required, Description("A GGUF file under one of the workers' model roots, or hf:OWNER/REPO/FILE.gguf to download.")]
    public string ModelPath { get; init; } = "";
    [JsonPropertyName("adapters")] public IReadOnlyList<AdapterRequest>? Adapters { get; init; }
    [JsonPropertyName("threads"), Range(1, 1024)] public int? Threads { get; init; }
    [JsonPropertyName("gpu_layers"), Range(-1, 1024), Description("0: none. -1: all. Default: as many as fit.")] public int? GpuLayers { get; init; }
    [JsonPropertyName("context_length"), Range(16, 1 << 20)] public int? ContextLength { get; init; }
    [JsonPropertyName("description")] public string? Description { get; init; }
    [JsonPropertyName("replicas"), Range(1, 64), DefaultValue(1), Description("Workers to run it on. Posting the same expert with another number reloads nothing.")]
    public int? Replicas { get; init; }
    [JsonPropertyName("split"), Description("true, or 2 to 16: at least so many stages on own machines. false: never. Default: only if it fits no worker.")]
    public JsonElement? Split { get; init; }
    [JsonPropertyName("examples"), MaxLength(20), Description(SetExamplesRequest.Rule)] public IReadOnlyList<string>? Examples { get; init; }
}

public sealed record AdapterRequest
{
    [JsonPropertyName("path"), Required] public string Path { get; init; } = "";
    [JsonPropertyName("scale"), Range(-16d, 16d), DefaultValue(1d)] public double? Scale { get; init; }
}

public sealed record FeedbackRequest
{
    [JsonPropertyName("completion_id"), Required] public string CompletionId { get; init; } = "";
    [JsonPropertyName("vote"), AllowedValues("up", "down"), Description("Required for the kinds `thumb` and `check`.")] public string? Vote { get; init; }
    [JsonPropertyName("kind"), AllowedValues("thumb", "check", "accepted", "edited"), DefaultValue("thumb")]
    [Description(
        "A user's rating (`thumb`), a program's check, or what the user did with the answer: `accepted` counts as half a positive rating, `edited` as half a negative one.")]
    public string? Kind { get; init; }
    [JsonPropertyName("model")] public string? Model { get; init; }
    [JsonPropertyName("prompt")] public string? Prompt { get; init; }
    [JsonPropertyName("answer")] public string? Answer { get; init; }
    [JsonPropertyName("correction"), MaxLength(4000)]
    [Description("The right answer to `prompt`, or else to the answer's own question. It becomes a memory, which the header `x-mesh-memory` names. `vote` defaults to down.")]
    public string? Correction { get; init; }
    [JsonPropertyName("untrusted_machines"), DefaultValue(false), Description(MemoryRequest.UntrustedHelp)] public bool? UntrustedMachines { get; init; }
    [JsonPropertyName("comment")] public string? Comment { get; init; }
    [JsonPropertyName("mesh")] public MachinesRequest? Mesh { get; init; }
    [JsonPropertyName("weights"), Description("Mean share of each expert, 0 to 1.")] public IReadOnlyDictionary<string, double>? Weights { get; init; }
}

public sealed record SelectRequest
{
    [JsonPropertyName("model")] public string? Model { get; init; }
    [JsonPropertyName("text")] public string? Text { get; init; }
    [JsonPropertyName("messages"), Description("A conversation, instead of a text.")] public IReadOnlyList<ChatMessageRequest>? Messages { get; init; }
    [JsonPropertyName("mesh")] public MeshRequest? Mesh { get; init; }
}

public sealed record AggregateRequest
{
    [JsonPropertyName("model")] public string? Model { get; init; }
    [JsonPropertyName("distributions"), Required, MinLength(1), MaxLength(16)] public IReadOnlyList<SparseRequest> Distributions { get; init; } = [];
    [JsonPropertyName("mix"), AllowedValues("arithmetic", "geometric")] public string? Mix { get; init; }
    [JsonPropertyName("vocabulary_size"), Range(2, 1 << 20), Description("Defaults to the model's vocabulary size.")] public int? VocabularySize { get; init; }
}

public sealed record SparseRequest
{
    [JsonPropertyName("ids"), Required, MaxLength(256), Description("Token ids, ascending.")] public IReadOnlyList<int> Ids { get; init; } = [];
    [JsonPropertyName("logprobs"), Required, MaxLength(256), Description("Natural log probabilities over the whole vocabulary.")]
    public IReadOnlyList<float> LogProbs { get; init; } = [];
    [JsonPropertyName("tail"), Range(0d, 1d), Description("Total probability of the tokens that are not listed.")] public double? Tail { get; init; }
    [JsonPropertyName("weight"), DefaultValue(1d)] public double? Weight { get; init; }
}
