using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Contracts.Requests;

[Description("How a race came to its answer.")]
public sealed record RaceReport(
    [property: Description("`won`; `first` if no sample could win, so the first that was started answers; or `alone` if there was no race.")] string Outcome,
    [property: Description("In the order in which they started. Empty if there was no race.")] IReadOnlyList<SampleReport> Samples)
{
    public const int MaxSamples = 16;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull), Description("Why there was no race.")]
    public string? Reason { get; init; }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RaceJson.Default.RaceReport);
}

public sealed record SampleReport(
    [property: Description("Where it ran: one replica for each expert.")] IReadOnlyList<string> Replicas,
    [property: Description("As the race was decided: `ended` its reasoning, still `thinking`, `cut_off`, `no_reasoning`, `failed`, or `yielded` its replica.")]
    string Status,
    [property: Description("The tokens that it had written by then.")] int Tokens,
    [property: Description("Its answer was sent.")] bool Chosen);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(RaceReport))]
internal sealed partial class RaceJson : JsonSerializerContext;
