using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary><c>GET /mesh/requests</c>.</summary>
/// <param name="Requests">The newest first.</param>
/// <param name="Total">How many match the query.</param>
/// <param name="Days">The newest first. They outlast the records.</param>
public sealed record RequestList(IReadOnlyList<RequestRecord> Requests, int Total, IReadOnlyList<DayUse> Days);

/// <summary>What one key used on one day of the router's time zone.</summary>
public sealed record DayUse(DateOnly Day, string? Key, long Requests, long PromptTokens, long CachedTokens, long CompletionTokens)
{
    /// <inheritdoc cref="RequestRecord.Door"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Door { get; init; }
}
