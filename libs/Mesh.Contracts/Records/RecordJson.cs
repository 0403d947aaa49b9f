using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Contracts.Records;

/// <summary>How records and reports are written.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RequestList)), JsonSerializable(typeof(RunningList)), JsonSerializable(typeof(WaitReport))]
[JsonSerializable(typeof(AloneRecords))]
public sealed partial class RecordJson : JsonSerializerContext;

public sealed class RecordEnum<T>() : JsonStringEnumConverter<T>(JsonNamingPolicy.SnakeCaseLower) where T : struct, Enum;
