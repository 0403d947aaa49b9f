using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Contracts.Requests;

[Description("How a consensus came to its answer.")]
public sealed record ConsensusReport(
    [property: Description("`agreed`, `disagreed`, `escalated`, or `not_compared` if there were no two results to compare.")] string Outcome,
    [property: Description("Of the members that answered, the share that has the vote's result. Null if nothing was compared.")] double? Agreement,
    [property: Description("The result of the answer that was sent, if it has one.")] string? Result,
    [property: Description("The model that wrote that answer.")] string Model,
    IReadOnlyList<MemberReport> Members)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull), Description("The larger model, if it was asked.")]
    public MemberReport? Escalation { get; init; }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, ConsensusJson.Default.ConsensusReport);
}

public sealed record MemberReport(
    string Model,
    decimal Weight,
    [property: Description("`answered`, `failed`, or `stopped` because the outcome was certain.")] string Status,
    [property: Description("In the form that is compared, and cut after 1,000 characters. Null if it has none.")] string? Result,
    [property: Description("The tokens that it wrote.")] int Tokens,
    [property: Description("Its answer was sent.")] bool Chosen)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Error { get; init; }
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ConsensusReport))]
internal sealed partial class ConsensusJson : JsonSerializerContext;
