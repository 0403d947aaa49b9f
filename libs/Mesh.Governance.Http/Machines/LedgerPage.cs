using System.Text.Json.Serialization;
using Mesh.Governance.Members;
using Mesh.Governance.State;

namespace Mesh.Governance.Http.Machines;

/// <summary>
/// The next entries of the ledger, as governance gives them to routers and workers (<c>POST /chorus/entries</c>), which learn their machines from them.
/// They get entries of every type: only then does the root of a committed head prove that no revocation was left out.
/// </summary>
/// <param name="First">The index of the first entry.</param>
/// <param name="Entries">Exactly as they are hashed.</param>
/// <param name="Proof">Hashes in base64 that show that the tree up to the last entry is the beginning of the head's; none if it is the head's.</param>
/// <param name="Head">A committed checkpoint, a note with its cosignatures.</param>
public sealed record LedgerPage(long First, IReadOnlyList<byte[]> Entries, IReadOnlyList<string> Proof, string Head)
{
    public const int MostEntries = 256, MostEntryBytes = 384 * 1024, MostBytes = 768 * 1024;
}

/// <summary>A line of a node's <c>machines.jsonl</c>.</summary>
/// <param name="Size">The entries that the node has read.</param>
/// <param name="Peaks">See <see cref="Ledger.Tree.CompactTree"/>.</param>
/// <param name="Current">They were all that the node knew to be committed.</param>
/// <param name="Changes">Since the line before.</param>
internal sealed record JournalLine(long Size, byte[] Peaks, bool Current, IReadOnlyList<MachineChange> Changes);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(LedgerPage))]
[JsonSerializable(typeof(JournalLine))]
[JsonSerializable(typeof(Machine))]
internal sealed partial class MachinesJson : JsonSerializerContext;
