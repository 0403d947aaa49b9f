using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary>What a request leaves behind. It holds none of its text, no token ids and no hash of either.</summary>
/// <remarks>Its times do not overlap. A request loads first, then queues, reads and writes.</remarks>
/// <param name="Id">The id that its answer has, such as <c>chatcmpl-...</c>, or else its <c>x-request-id</c>.</param>
/// <param name="At">When it arrived.</param>
/// <param name="Model">The listed name of the model or ensemble, whatever alias was sent.</param>
public sealed record RequestRecord(string Id, DateTimeOffset At, string Model)
{
    /// <summary>Rises with each record of a router, also across restarts.</summary>
    public long Number { get; init; }

    /// <summary>The name of the API key, or of the machine whose door was used. Null without either.</summary>
    public string? Key { get; init; }

    /// <summary><see cref="Key"/> names a machine. An API key may have the same name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Door { get; init; }

    /// <summary>That machine answered it without its home.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Alone { get; init; }

    /// <summary>What its door calls it. If the door's machine takes it over, that machine's record replaces the home's with this id.</summary>
    public string? DoorId { get; init; }

    /// <summary>Tells its caller from a later one of the same name. Only the router knows it.</summary>
    [JsonIgnore]
    public string? Owner { get; init; }

    /// <summary>Its <c>x-request-id</c>. The requests of one trace share it.</summary>
    public string? RequestId { get; init; }

    public RequestOutcome Outcome { get; init; }

    /// <summary>The code of the error that the client got.</summary>
    public string? Error { get; init; }

    /// <summary>It is the mesh's own work.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Background { get; init; }

    public int PromptTokens { get; init; }

    /// <summary>Of <see cref="PromptTokens"/>.</summary>
    public int CachedTokens { get; init; }

    public int CompletionTokens { get; init; }

    /// <summary>Of <see cref="CompletionTokens"/>.</summary>
    public int ReasoningTokens { get; init; }

    /// <summary>The limit of its answer. Null for embeddings.</summary>
    public int? MaxTokens { get; init; }

    /// <summary>The request's own <c>keep_alive</c>; negative means for ever.</summary>
    public double? KeepAliveSeconds { get; init; }

    /// <summary>Waiting for a slot, or for its user's budget.</summary>
    public double QueueSeconds { get; init; }

    /// <summary>Of <see cref="QueueSeconds"/>: other requests of its user had reserved the rest of their budget.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public double BudgetSeconds { get; init; }

    /// <summary>The rest of <see cref="QueueSeconds"/>, which more replicas would shorten.</summary>
    [JsonIgnore]
    public double SlotSeconds => QueueSeconds - BudgetSeconds;

    /// <summary>Waiting for memory, and for its models to load.</summary>
    public double LoadSeconds { get; init; }

    /// <summary>From the slot to the first token, and the router's own work on the prompt: template, memories, images and gate.</summary>
    public double ReadSeconds { get; init; }

    /// <summary>From the first token to the last, without waits for a slow client.</summary>
    public double WriteSeconds { get; init; }

    /// <summary>Waiting for the tools that the mesh runs. The tokens and the other times are then sums of all rounds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public double ToolSeconds { get; init; }

    /// <summary>The request's time without its tools.</summary>
    [JsonIgnore]
    public double Seconds => QueueSeconds + LoadSeconds + ReadSeconds + WriteSeconds;

    [JsonIgnore]
    public double TotalSeconds => Seconds + ToolSeconds;

    /// <summary>Null where the cache had all that the conversation's last turn left.</summary>
    public CacheMiss? CacheMiss { get; init; }

    /// <summary>Those that worked on it or that it waited for, the busiest first; at most 16.</summary>
    public IReadOnlyList<ReplicaWork> Replicas { get; init => field = value ?? []; } = [];

    /// <summary>Why its experts answered, in at most 8 sentences for people. Null: none wrote a token. Format 52.</summary>
    public IReadOnlyList<string>? Why { get; init; }

    /// <summary>The machines that it waited for in vain, or that another took over from; at most 16. Null: none.</summary>
    public IReadOnlyList<Absence>? Absences { get; init; }
}

[JsonConverter(typeof(RecordEnum<RequestOutcome>))]
public enum RequestOutcome
{
    Finished,

    /// <summary>The token limit or the context ended it.</summary>
    Length,

    /// <summary>The client left, or an admin cancelled it: then its error is <see cref="RunningRequest.CancelledCode"/>.</summary>
    Abandoned,

    /// <summary>The queue was full, the wait too long, or the prompt too large.</summary>
    Refused,
    Failed,
}

/// <param name="RereadTokens">Tokens that this caller had sent to this model before, and that were read again.</param>
/// <param name="ChangedAt">For <see cref="MissReason.StartChanged"/>: about the first token that differs, counted from 0.</param>
public sealed record CacheMiss(MissReason Reason, int RereadTokens = 0, int? ChangedAt = null);

[JsonConverter(typeof(RecordEnum<MissReason>))]
public enum MissReason
{
    /// <summary>The router has seen no such prompt lately.</summary>
    New,

    /// <summary>An earlier prompt had the same text behind another start.</summary>
    StartChanged,

    /// <summary>The model was unloaded in between, and no saved state was found.</summary>
    Unloaded,

    /// <summary>Other conversations took its room.</summary>
    Evicted,
    OtherMachine,

    /// <summary>The request turned the cache off.</summary>
    Off,

    /// <summary>Another server answered.</summary>
    Unknown,

    /// <summary>The model has no prompt cache: it is tiny, or its worker is deterministic.</summary>
    NoCache,
}
