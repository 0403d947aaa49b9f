using Mesh.Chat;
using Mesh.Chat.Text;
using Mesh.Contracts.Steps;
using Mesh.Sampling;

namespace Mesh.Serving.Requests;

/// <summary>Whose request it is.</summary>
public enum RequestKind
{
    User,
    /// <summary>The mesh's own work, which users do not wait for.</summary>
    Background,
    /// <summary>Shows who would answer. Nothing is measured, labelled or learned.</summary>
    Preview,
    /// <summary>Only brings the prompt into the cache, on idle machines. Nothing is written, stored, measured or learned.</summary>
    ReadAhead,
}

/// <summary>OpenAI's <c>service_tier</c>, as it is served.</summary>
public enum ServiceTier
{
    /// <summary>As <see cref="Default"/>, but the request names none.</summary>
    None,
    Default,
    /// <summary>Takes only room that nobody else wants.</summary>
    Flex,
    /// <summary>A line of the Batch API: flex, and nobody continues or rates its answer.</summary>
    Batch,
}

/// <summary>The limits that a Modelfile can set.</summary>
[Flags]
public enum TagLimits
{
    None = 0,
    MaxTokens = 1,
    Stops = 2,
    ContextLength = 4,
}

/// <summary>How a request wants to be answered, read and checked.</summary>
public sealed record CompletionSettings
{
    /// <summary>Asks for <see cref="RequestKind.ReadAhead"/>.</summary>
    public const string ReadAheadField = "mesh.read_ahead";

    private readonly int? _logProbabilities;

    /// <summary>The name that was asked for and that the answer repeats.</summary>
    public required string Model { get; init; }

    /// <inheritdoc cref="Mesh.Pools.ModelNeeds.KeepAlive"/>
    public TimeSpan? KeepAlive { get; init; }

    /// <summary>Background work that is refused where it would push a model or a conversation out of memory.</summary>
    public bool SpareOnly { get; init; }

    /// <summary>Background work that a decision waits for, as a canary's. It counts as demand.</summary>
    public bool IsCheck { get; init; }

    public bool Stream { get; init; }
    public bool IncludeUsage { get; init; }

    /// <summary>A stream tells how much of its prompt has been read.</summary>
    public bool ShowsProgress { get; init; }

    public int Choices { get; init; } = 1;

    /// <summary>Answers generated for each prompt, of which <see cref="Choices"/> are sent.</summary>
    public int Candidates { get; init; } = 1;

    /// <summary>So many samples vote on the result; null: there is no vote, unless the model is a consensus.</summary>
    public int? Samples { get; init; }

    /// <summary>The model that answers when a consensus disagrees, instead of the one that the catalogue names.</summary>
    public string? Escalate { get; init; }

    /// <summary>So many samples race, where replicas are idle. 1 is no race; null: as the model's entry says.</summary>
    public int? Race { get; init; }

    public int? MaxTokens { get; init; }

    /// <summary>Before them the answer does not end by itself.</summary>
    public int LeastTokens { get; init; }

    public required SamplingOptions Sampling { get; init; }

    /// <summary>UTF-8.</summary>
    public IReadOnlyList<byte[]> Stops { get; init; } = [];

    /// <summary>The request names these itself, if only to turn them off, so those of a Modelfile do not apply.</summary>
    public TagLimits Overrides { get; init; }

    /// <summary>The stop string that ends the answer is a part of its text.</summary>
    public bool KeepsStop { get; init; }

    /// <inheritdoc cref="LineLimit.Indent"/>
    public int MinIndent { get; init; }

    /// <summary>So long after its first token, the answer ends with the next line break.</summary>
    public TimeSpan? MaxTime { get; init; }

    /// <summary>The paths of fields that only the mesh's own models obey. Another server answers without them.</summary>
    public IReadOnlyList<string> NotForServers { get; init; } = [];

    /// <summary>The API tells which stop string ended the answer.</summary>
    public bool NamesStop { get; init; }

    /// <summary>Ollama's <c>num_ctx</c>, in tokens. Only other servers get it.</summary>
    public int? ContextLength { get; init; }

    /// <summary>Tokens are listed only because the API adds their ids. The client has not asked for them.</summary>
    public bool ListsUnasked { get; init; }

    /// <summary>They end the answer as the model's own end tokens do.</summary>
    public IReadOnlyList<int> StopTokens { get; init; } = [];

    /// <summary>The text of an answer without tools has control tokens by their names.</summary>
    public bool ShowsControlTokens { get; init; }

    /// <summary>Reasoning stays in the text, between the model's marks.</summary>
    public bool InlinesReasoning { get; init; }

    /// <summary>Most probable tokens to list with each token; null lists no log-probabilities at all.</summary>
    public int? LogProbabilities
    {
        get => _logProbabilities ?? Probabilities;
        init => _logProbabilities = value;
    }

    /// <summary>As <see cref="LogProbabilities"/>, asked for in llama-server's way; counts where OpenAI's is not used.</summary>
    public int? Probabilities { get; init; }

    /// <summary>List log-probabilities in llama-server's shape: chat's for every API, with token ids.</summary>
    public bool ListsIds => _logProbabilities is null && Probabilities is not null;

    /// <summary>Repeat the prompt before the answer; then an answer may have no tokens of its own.</summary>
    public bool Echo { get; init; }

    public AnswerForm Form { get; init; }

    public Prediction? Prediction { get; init; }

    public bool Trace { get; init; }
    public bool SkipsMemory { get; init; }
    public PromptCaching Caching { get; init; }

    /// <summary>Keeps apart the people who ask through one user, such as those of another mesh.</summary>
    public string? CacheSalt { get; init; }

    public RequestKind Kind { get; init; }

    public ServiceTier Tier { get; init; }

    /// <summary>The answer comes with a proof of what it was made of.</summary>
    public bool Receipt { get; init; }

    /// <summary>What the request says of labels.</summary>
    public LabelFields Labels { get; init; } = new();

    /// <summary>So many of the newest tokens of a stream are held back: what is taken back of them its reader never sees.</summary>
    public int Hold { get; init; }

    /// <summary>A stream tells of tokens that are taken back.</summary>
    public bool Events { get; init; }

    /// <summary>Tokens can be taken back after they were chosen: always as long as nobody reads them.</summary>
    public bool TakesBack => !Stream || Events;

    public EnsembleOverrides? Ensemble { get; init; }

    /// <summary>Whose sessions these are, where the request says it.</summary>
    public string? User { get; init; }
}
