using System.Security.Cryptography;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Learning.Pooling;
using Mesh.Learning.Regression;

namespace Mesh.Governance.Http.Pooling;

/// <summary>A router's answer to a <see cref="ContributionRequest"/>.</summary>
/// <param name="Note">Its <see cref="ContributionStatement"/>.</param>
/// <param name="Bytes">A pool of one member, in <see cref="PoolFormat"/>.</param>
public sealed record SignedContribution(string Note, byte[] Bytes)
{
    /// <summary>The codes of a router's refusals.</summary>
    public const string NotSharing = "not_sharing", NotInPhase = "not_in_phase";

    /// <summary>The sums, if this router signed them for this round and they are of the member that people admitted it for.</summary>
    /// <exception cref="InvalidDataException">They are not. The message is a few words without a full stop, and quotes nothing that the router sent.</exception>
    /// <param name="router">The name of a node or a fleet.</param>
    public Sums Verify(string router, string member, string round, MeshConfiguration configuration)
    {
        if (!IsSigned(new(configuration.Mesh, router, round, HashOf(Bytes)), configuration))
            throw new InvalidDataException("its router did not sign for this round");
        return PoolFormat.Read(Bytes).Members is { Count: 1 } members && members.TryGetValue(member, out var sums)
            ? sums
            : throw new InvalidDataException("its router represents another member");
    }

    internal static string HashOf(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));

    private bool IsSigned(ContributionStatement expected, MeshConfiguration configuration)
    {
        try
        {
            var signed = SignedAct.Parse<ContributionStatement>(Note);
            return signed.Act == expected && configuration.RouterKeys(expected.Router).Any(signed.Note.IsSignedBy);
        }
        catch (ActRefusedException)
        {
            return false;
        }
    }
}
