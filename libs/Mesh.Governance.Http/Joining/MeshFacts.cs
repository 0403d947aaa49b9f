using System.Text.Json.Serialization;

namespace Mesh.Governance.Http.Joining;

/// <summary>What a gateway tells whoever asks (<c>GET /mesh</c>).</summary>
/// <param name="Time">Unix time in milliseconds: the machine's clock may be wrong.</param>
/// <param name="LeaseSeconds">See <see cref="Hosting.GovernanceOptions.LeaseTime"/>.</param>
/// <param name="SkewSeconds">See <see cref="Hosting.GovernanceOptions.Skew"/>.</param>
public sealed record MeshFacts(long Time, double LeaseSeconds, double SkewSeconds);

[JsonSourceGenerationOptions(System.Text.Json.JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MeshFacts))]
public sealed partial class JoiningJson : JsonSerializerContext;
