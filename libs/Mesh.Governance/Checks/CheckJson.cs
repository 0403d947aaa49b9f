using System.Text.Json.Serialization;

namespace Mesh.Governance.Checks;

/// <summary>Checks and their results in JSON. Nobody signs these, so a field of a later release is passed over.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(IReadOnlyList<Check>))]
[JsonSerializable(typeof(CheckSets))]
[JsonSerializable(typeof(CheckReport))]
public sealed partial class CheckJson : JsonSerializerContext;
