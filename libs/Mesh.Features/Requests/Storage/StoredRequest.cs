using System.Text.Json.Serialization;
using Mesh.Contracts.Records;
using Mesh.Serving.Answers;

namespace Mesh.Features.Requests.Storage;

/// <param name="Counts">Only of a user's answer that got a slot.</param>
public sealed record StoredRequest(string Owner, RequestRecord Record, TokenCounts? Counts = null);

/// <param name="Through">The number of the last record that these totals include.</param>
public sealed record StoredDays(long Through, List<OwnedDay>? Days);

public sealed record OwnedDay(string Owner, DayUse Use);

/// <summary>What <c>GET /mesh/observations</c> adds up. Times are packed <see cref="LatencyCounts"/>.</summary>
public sealed record TokenCounts(
    DateTimeOffset Begun, DateTimeOffset Ended, int Tokens, int[] TokenTimes, int[] FirstTokens, ExpertCounts[] Experts)
{
    [JsonConverter(typeof(RecordEnum<Ending>))]
    public Ending Ending { get; init; }
}

/// <param name="Weight">The sum over its tokens.</param>
public sealed record ExpertCounts(string Expert, string Pool, int Asked, int Dropped, float Weight, int[] Times);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StoredRequest)), JsonSerializable(typeof(StoredDays))]
public sealed partial class StoredJson : JsonSerializerContext;
