using System.Text.Json.Serialization;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Members;

/// <summary>Any number of alike processes that sign with one key. They are trusted as the mesh's nodes are, but none is a witness or has an entry in the ledger.</summary>
/// <param name="Name">Follows <see cref="Machine.NameRule"/>.</param>
/// <param name="Role">Router or worker.</param>
/// <param name="Keys">Verifier keys for notes, named as the fleet. One, or two while a key is replaced.</param>
/// <param name="Format">The highest data format that all its replicas read. People set it, since a fleet at zero reports none.</param>
public sealed record Fleet(string Name, NodeKind Role, IReadOnlyList<string> Keys, int Format)
{
    public const int MaxKeys = 2;

    /// <exception cref="FormatException">One is no key; a configuration that was checked has none such.</exception>
    [JsonIgnore]
    public IEnumerable<VerifierKey> Verifiers => Keys.Select(VerifierKey.Parse);

    public bool Equals(Fleet? other) => other is not null && (Name, Role, Format) == (other.Name, other.Role, other.Format) && Keys.SequenceEqual(other.Keys);

    public override int GetHashCode() => HashCode.Combine(Name, Role);
}
