using System.Text.Json.Serialization;

namespace Mesh.Contracts.Requests;

/// <summary>What an expert does in the default ensemble.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MemberRole>))]
public enum MemberRole
{
    [JsonStringEnumMemberName("leader")] Leader,

    /// <summary>It is mixed with the leader.</summary>
    [JsonStringEnumMemberName("voter")] Voter,

    /// <summary>It answers only the questions that the gate gives it.</summary>
    [JsonStringEnumMemberName("specialist")] Specialist,

    /// <summary>It has no vote, and is loaded only when all voters are gone.</summary>
    [JsonStringEnumMemberName("fallback")] Fallback,

    [JsonStringEnumMemberName("none")] None,
}

/// <summary>An expert's role in the default ensemble.</summary>
/// <param name="Model">The name that clients call it by.</param>
/// <param name="Reason">Whole sentences, for people.</param>
public sealed record RoleReport(
    [property: JsonPropertyName("model")] string Model, [property: JsonPropertyName("role")] MemberRole Role,
    [property: JsonPropertyName("reason")] string Reason)
{
    [JsonIgnore]
    public bool IsMember => Role <= MemberRole.Specialist;
}

/// <summary>The leader of the default ensemble was gone for the whole answer, or for a part of it.</summary>
/// <param name="Leader">Its id.</param>
/// <param name="Model">The id of the expert that led instead.</param>
public sealed record FallbackReport([property: JsonPropertyName("leader")] string Leader, [property: JsonPropertyName("model")] string Model);
