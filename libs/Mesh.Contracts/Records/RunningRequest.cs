using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary>A request that runs or waits now. It holds no text.</summary>
/// <param name="Id">Its <c>x-request-id</c>. The requests of one trace share it.</param>
/// <param name="At">When it arrived.</param>
/// <param name="Model">The listed name of the model or ensemble.</param>
public sealed record RunningRequest(string Id, DateTimeOffset At, string Model, RequestState State)
{
    /// <summary>The code of the error that ends a cancelled request, and the <see cref="RequestRecord.Error"/> of its record.</summary>
    public const string CancelledCode = "request_cancelled";

    /// <summary><see cref="Id"/> with an ending that no other request has.</summary>
    public string UniqueId { get; init; } = Id;

    /// <summary>Such as <c>chatcmpl-...</c>. Null until it has had a slot, and where the API's answers have no id.</summary>
    public string? AnswerId { get; init; }

    /// <inheritdoc cref="RequestRecord.Key"/>
    public string? Key { get; init; }

    /// <summary>The id of the user who asks.</summary>
    public string? User { get; init; }

    /// <inheritdoc cref="RequestRecord.Door"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Door { get; init; }

    /// <inheritdoc cref="RequestRecord.Background"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Background { get; init; }

    /// <summary>Since it arrived.</summary>
    public double Seconds { get; init; }

    /// <summary>0 until they are known.</summary>
    public int PromptTokens { get; init; }

    /// <summary>So far, of all its choices and members.</summary>
    public int CompletionTokens { get; init; }
}

[JsonConverter(typeof(RecordEnum<RequestState>))]
public enum RequestState
{
    /// <summary>It waits for memory, for a worker, or for its model to load.</summary>
    Loading,

    /// <summary>It waits for its first slot.</summary>
    Waiting,
    Running,

    /// <summary>It has given its slot back, for another caller's turn or because its client reads slowly.</summary>
    Paused,
}

/// <summary><c>GET /mesh/requests/running</c>.</summary>
/// <param name="Requests">The oldest first; at most <see cref="MaxRequests"/>.</param>
/// <param name="Total">With those that are left out.</param>
/// <param name="Partial">The shared database is unavailable, so the requests of other routers are missing.</param>
public sealed record RunningList(IReadOnlyList<RunningRequest> Requests, int Total, bool Partial = false)
{
    public const int MaxRequests = 1000;
}
