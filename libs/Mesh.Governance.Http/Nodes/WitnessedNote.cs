using System.Security.Cryptography;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Signing;
using Mesh.Ledger.Tree;
using Mesh.Ledger.Witnesses;

namespace Mesh.Governance.Http.Nodes;

/// <summary>The note in which a witness says what it cosigned last (<c>POST /chorus/witnessed</c>). The asker's nonce shows that it is new.</summary>
internal static class WitnessedNote
{
    public const int NonceLength = 32;

    public static string NewNonce() => RandomNumberGenerator.GetHexString(NonceLength, lowercase: true);

    /// <exception cref="FormatException">It is no nonce.</exception>
    public static string CheckNonce(string text) => text.Length == NonceLength && text.All(char.IsAsciiHexDigitLower)
        ? text : throw new FormatException($"The body must be {NonceLength} lower-case hex digits.");

    /// <param name="last">Null: it knows of no tree.</param>
    public static string TextOf(string mesh, string nonce, Witnessed? last) =>
        $"mesh witnessed\n{mesh}\n{nonce}\n{last?.Size ?? 0}\n{last?.Root ?? MerkleTree.Empty.Hex}\n";

    /// <exception cref="FormatException">It is not this witness's answer to this nonce.</exception>
    public static Witnessed Verify(string answer, MeshNode witness, GenesisDocument genesis, string nonce)
    {
        var note = SignedNote.Parse(answer);
        if (note.IsSignedBy(witness.Verifier.As(KeyKind.Note)) && note.Text.Split('\n') is [_, _, _, var size, var root, _]
            && new Witnessed(genesis.LogKey.Name, Checkpoint.ParseSize(size), Hash.FromHex(root).Hex) is var last
            && note.Text == TextOf(genesis.Mesh, nonce, last))
            return last;
        throw new FormatException($"The answer is not a new one from '{witness.Name}'.");
    }
}
