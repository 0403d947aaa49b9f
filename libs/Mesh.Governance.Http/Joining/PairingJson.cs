using System.Text.Json.Serialization;

namespace Mesh.Governance.Http.Joining;

/// <summary>What a machine posts to a gateway's <c>/knocks</c>: once without its nonce, and then with it until an admin has decided.</summary>
public sealed record KnockRequest(string Machine, string Key, string Commitment, string? Nonce = null);

/// <param name="Nonce">The mesh's.</param>
/// <param name="Invitation">Its hash, once an admin has confirmed.</param>
public sealed record KnockAnswer(string Nonce, string? Invitation = null);

/// <summary>A machine that waits for an admin. An invitation for its name and key confirms it.</summary>
/// <param name="From">Its address.</param>
/// <param name="Expires">Unix time in seconds.</param>
/// <param name="Replaces">A machine of this name has left, and must be revoked before the invitation.</param>
public sealed record KnockView(string Id, string Machine, string Key, string From, string Digits, long Expires, bool Replaces = false);

/// <param name="Removed">False: the mesh lists the machine until a member revokes it.</param>
public sealed record ResignationAnswer(bool Removed);

/// <param name="Lan">Whether machines on the local network can find the mesh and knock.</param>
/// <param name="Revision">An order that changes the switch must name it.</param>
/// <param name="Confirmed">The last knocks that were confirmed.</param>
public sealed record PairingView(bool Lan, string Revision, IReadOnlyList<KnockView> Knocks, IReadOnlyList<KnockView> Confirmed)
{
    public const string Off = "This mesh does not pair with machines. Start it with --lan, or turn that on under Machines in its console.";
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(KnockRequest))]
[JsonSerializable(typeof(KnockAnswer))]
[JsonSerializable(typeof(PairingView))]
[JsonSerializable(typeof(ResignationAnswer))]
public sealed partial class PairingJson : JsonSerializerContext;
