using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>Facts of a model. All but its speeds, its kernels and its <see cref="Offload"/> come from the header of its file.</summary>
public sealed record ModelCard
{
    public required string Name { get; init; }
    public required string ModelPath { get; init; }

    /// <summary>It runs on a machine that joined, which can claim anything in this card.</summary>
    [JsonIgnore]
    public bool IsJoined => new ModelSource(ModelPath).Kind == SourceKind.Machine;

    /// <inheritdoc cref="ModelSource.IsOnServer"/>
    [JsonIgnore]
    public bool IsOnServer => new ModelSource(ModelPath).IsOnServer;

    /// <summary>SHA-256, lower-case hex, over the ordered vocabulary, its merges and special ids.</summary>
    public required string TokenizerFingerprint { get; init; }

    /// <summary>SHA-256 over the ordinary tokens and merges alone, without padding: models that agree in it can answer together.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Family { get; init; }

    /// <summary>SHA-256 that names the tokenizer file which its worker sends (<see cref="ExpertActorContract.Tokenizer"/>).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TokenizerFile { get; init; }

    /// <summary>
    /// SHA-256, lower-case hex, over the contents of its files, its adapters with their scales, and its template. Models that agree in it are replicas of each other.
    /// Only a joined machine puts it here; a worker is asked for it (<see cref="ExpertActorContract.Digest"/>).
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Digest { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public WeightsFile? Weights { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ModelDetails? Details { get; init; }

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

    /// <summary>Bytes that are reserved for weights and the first KV cache. A long conversation takes more, out of the memory that no expert has reserved.</summary>
    public required long MemoryBytes { get; init; }

    /// <summary>Above 0 where it is split: what it would reserve on one host. <see cref="MemoryBytes"/> is then only the worker's own stage, and may be 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long WholeBytes { get; init; }

    /// <summary>It runs as a <see cref="Chain"/>. It gives no embeddings and no hidden states, and continues a text only with a draft model.</summary>
    /// <remarks>Only a worker splits. A joined machine must not claim the patience that a chain gets.</remarks>
    [JsonIgnore]
    public bool IsSplit => WholeBytes > 0 && !IsJoined;

    /// <summary>It can give the hidden states of a text, which a gate reads.</summary>
    [JsonIgnore]
    public bool GivesStates => !IsSplit && !IsOnServer;

    /// <summary>Bytes of GPU memory that it takes if all its layers fit, with its weights. 0 where it gets no GPU.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long GpuBytes { get; init; }

    /// <summary>Tokens of all sessions together whose cache is part of <see cref="MemoryBytes"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ReservedTokens { get; init; }

    /// <summary>What each further token takes, up to <see cref="ContextLength"/> tokens. 0 where the cache never grows.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long BytesPerToken { get; init; }

    /// <summary>What a <c>q8_0</c> cache would save for each token. 0 where it has one, or cannot have one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long SmallCacheSaving { get; init; }

    /// <summary>Single-session decode speed in tokens per second, guessed from one decode at load. <see cref="ExpertStatus.Speed"/> has what is measured since.</summary>
    public required float TokensPerSecond { get; init; }

    /// <summary>Prompt speed in tokens per second, guessed likewise.</summary>
    public required float PromptTokensPerSecond { get; init; }

    public int Threads { get; init; }

    /// <summary>Whose kernels its layers on the CPU use: <c>mesh avx512</c>, say. Null until it is loaded, and without such layers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Kernels { get; init; }

    /// <summary>Where it computes. Null until it is loaded.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Offload? Offload { get; init; }
    public string? Description { get; init; }

    /// <summary>From the header's <c>mesh.examples</c>, or what a joined machine claims. Those that the mesh's own people give have priority.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ExampleQuestions? Examples { get; init; }

    /// <summary>What a joined machine calls a model that was pulled there. It counts only for an own machine, and only if it is free.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? OwnName { get; init; }

    /// <summary>An encoder, or a decoder whose header names a pooling. It only embeds, and has no vote in any ensemble.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EmbeddingsOnly { get; init; }

    /// <summary>A reranker: its vector of a query and a document together begins with how relevant the document is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Ranks { get; init; }

    /// <summary>It <see cref="Ranks"/>, but its raw embeddings are pooled hidden states, as those of any other model.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AlsoEmbeds { get; init; }

    /// <summary>It has recurrent layers. Unless it <see cref="RollsBack"/>, a rejected draft makes it read the answer again.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRecurrent { get; init; }

    /// <summary>Despite its recurrent layers, it can take back its last step's drafts, and the tokens that it has guessed since.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RollsBack { get; init; }

    /// <summary>
    /// The most <see cref="Steps.StepRequest.Credit"/> that it takes. Above 0, its steps may also have a <see cref="Steps.StepSampling"/>.
    /// It is 0 if it is split.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MaxCredit { get; init; }

    /// <summary>It reads every prompt whole, as tiny models and deterministic workers do.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LacksPromptCache { get; init; }

    /// <summary>It is loaded and answers a <see cref="Steps.StateStep"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SharesStates { get; init; }

    /// <summary>Null where its file says nothing of it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ModelSampling? Sampling { get; init; }

    /// <summary>What a token of its draft model or head costs, as a share of one of its own: the ratio of their sizes, below 1. It is 0 without either.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public float DraftCost { get; init; }

    /// <summary>It drafts with its own head (multi-token prediction).</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasDraftHead { get; init; }

    /// <summary>Set where it sees images. Only then may its steps have any.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ProjectorCard? Projector { get; init; }

    /// <summary>Why its projector is not used, in sentences. The model still serves text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ProjectorRefusal { get; init; }
}

/// <summary>The file with which a model sees images.</summary>
/// <param name="Id">Hex digits that are the same for every copy of the file. Only experts that agree in it answer an image together.</param>
/// <param name="Type">As llama.cpp names it, such as <c>gemma3</c>.</param>
/// <param name="MemoryBytes">What it takes from the first image on, beside <see cref="ModelCard.MemoryBytes"/>.</param>
public sealed record ProjectorCard(string Id, string Type, long MemoryBytes)
{
    /// <summary>The limit on an image's tokens that suits its encoder.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ImageTokens { get; init; }
}

/// <summary>The file of a model's weights.</summary>
/// <param name="Id">Hex digits that change when the file is written or replaced. Experts of one worker that agree in it share one copy of the weights.</param>
/// <param name="Bytes">Of all its parts.</param>
/// <param name="Architecture">As llama.cpp names it, such as <c>qwen3</c>.</param>
/// <param name="Quantization">Such as <c>Q4_K_M</c>; empty where it is not known.</param>
/// <param name="Width">Numbers in a final hidden state, and so in an embedding.</param>
public sealed record WeightsFile(string Id, long Bytes, DateTimeOffset Modified, string Architecture, string Quantization, int Width = 0)
{
    /// <summary>Ollama's <c>/api/embeddings</c> does not normalise this model's vectors.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasRawEmbeddings { get; init; }
}
