using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>Where an expert is in its life. The names are the wire format.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ExpertState>))]
public enum ExpertState
{
    /// <summary>No specification was given yet.</summary>
    Unknown,
    Loading,
    Ready,
    /// <summary>It cannot run here, for the reason given: missing or corrupt file, wrong tokenizer, over the memory budget.</summary>
    Refused,
    /// <summary>Its worker is stopping: it answers what it has begun and takes nothing new.</summary>
    Draining,
    /// <summary>Nobody hosts it right now.</summary>
    Unreachable,
}

/// <summary>What an expert says of itself when asked: its registration.</summary>
public sealed record ExpertStatus
{
    public required ExpertId Id { get; init; }
    public required ExpertState State { get; init; }

    /// <summary>Why it is refused or unreachable, or how far its download is; for people.</summary>
    public string? Reason { get; init; }

    /// <summary>Share of the model file that is downloaded, or then loaded, 0 to 1, while <see cref="ExpertState.Loading"/>.</summary>
    public float Progress { get; init; }

    /// <summary>The model file while its weights are read. llama.cpp has accepted its vocabulary by then, so a router may read that without risk.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LoadingPath { get; init; }

    /// <summary>Set once the model is loaded.</summary>
    public ModelCard? Model { get; init; }

    /// <summary>The worker that hosts it, for people: instance name.</summary>
    public string? Worker { get; init; }

    /// <summary>Where its direct stream is served (an absolute http URL, HTTP/2 without TLS on loopback), if at all.</summary>
    public string? StreamUrl { get; init; }

    public int ActiveSessions { get; init; }

    /// <summary>How fast it has been lately; null while it is not loaded, and from a worker that does not tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExpertSpeed? Speed { get; init; }

    /// <summary>Null where its batches are not aligned.</summary>
    public Alignment? Alignment { get; init; }
}

/// <param name="TokensPerSecond">Of one session that is computed alone.</param>
/// <param name="PromptTokensPerSecond">Of a prompt.</param>
/// <param name="Threads">Of the last batch.</param>
public sealed record ExpertSpeed(float TokensPerSecond, float PromptTokensPerSecond, int Threads);

/// <summary>Facts of a loaded model.</summary>
public sealed record ModelCard
{
    public required string Name { get; init; }
    public required string ModelPath { get; init; }

    /// <summary>SHA-256, lower-case hex, over the ordered vocabulary, its merges and special ids.</summary>
    public required string TokenizerFingerprint { get; init; }

    /// <summary>SHA-256 over the ordinary tokens and merges alone: models that agree in it can answer together. Null from a worker that does not tell.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OrdinaryTokens { get; init; }

    /// <summary>
    /// SHA-256 over its chat template and tokenizer: models that agree in it read a conversation as the same tokens. Null where the model brings no template.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PromptFormat { get; init; }

    /// <summary>See <see cref="ExpertSpec.ChatTemplate"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ChatTemplate { get; init; }

    public required int VocabularySize { get; init; }

    /// <summary>Tokens one session may hold.</summary>
    public required int ContextLength { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ContextLimit ContextLimit { get; init; }

    public required long Parameters { get; init; }

    /// <summary>Bytes that are reserved for weights and KV cache. A long conversation takes more, out of the memory that no expert has reserved.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>Single-session decode speed in tokens per second, guessed from one decode at load. <see cref="ExpertStatus.Speed"/> has what is measured since.</summary>
    public required float TokensPerSecond { get; init; }

    /// <summary>Prompt speed in tokens per second, guessed likewise.</summary>
    public required float PromptTokensPerSecond { get; init; }

    public int Threads { get; init; }
    public string? Description { get; init; }

    /// <summary>An encoder: it embeds texts and refuses every step, so it is no part of the mixture. Left out where it is not so, as by those who do not know it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EmbeddingsOnly { get; init; }

    /// <summary>A reranker: its vector of a query and a document together begins with how relevant the document is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Ranks { get; init; }

    /// <summary>It has recurrent layers and cannot take back a token: a rejected draft would make it read the whole text again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRecurrent { get; init; }

    /// <summary>It keeps what it computed for a continuation. Sent back as drafts in a step without scores, those tokens cost no second decode.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepsContinuation { get; init; }

    /// <summary>What a token of its draft model costs, as a share of one of its own: the ratio of their sizes, below 1. It is 0 without a draft model.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public float DraftCost { get; init; }
}

/// <summary>Leave to open a direct stream: granted by the actor, checked by the worker that hosts it.</summary>
/// <param name="StreamUrl">Absolute URL of the worker's stream endpoint for this expert.</param>
/// <param name="Ticket">Opaque, signed, short-lived.</param>
/// <param name="ExpiresAt">After this moment the ticket opens no new stream; a stream already open goes on.</param>
public sealed record StreamAdmission(string StreamUrl, string Ticket, DateTimeOffset ExpiresAt);
