using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Proofs;
using Mesh.Ledger.Tree;

namespace Mesh.Governance.Http.Receipts;

/// <summary>The proof of what an answer was made of. It is checked offline, with the mesh's genesis.</summary>
/// <param name="Version">1.</param>
/// <param name="Note">An <see cref="AnswerStatement"/>, signed by the router.</param>
/// <param name="Ledger">Null: the ledger did not take it in time, and the router's word is all there is.</param>
public sealed record AnswerReceipt(int Version, string Note, LedgerPart? Ledger = null)
{
    public const int Newest = 1;
    public const int MostBytes = 1 << 20;

    /// <summary>A later version is read too: nobody signs the number, so only <see cref="Verify"/> can tell it from a forgery.</summary>
    /// <exception cref="FormatException">It is no receipt.</exception>
    public static AnswerReceipt Parse(JsonElement json)
    {
        try
        {
            var receipt = json.Deserialize(ReceiptsJson.Default.AnswerReceipt) ?? throw new FormatException("The receipt is null.");
            return receipt.Version >= 1 ? receipt : throw new FormatException($"No receipt has version {receipt.Version}.");
        }
        catch (JsonException fault)
        {
            throw new FormatException($"Not a valid answer receipt: {JsonFault.Of(fault)}", fault);
        }
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, ReceiptsJson.Default.AnswerReceipt);

    /// <summary>What it proves.</summary>
    /// <param name="texts">Hashes of the answer that it came with; null: it stands alone.</param>
    /// <param name="images">Hashes of all the request's images, in their order; null: they are not checked.</param>
    /// <exception cref="FormatException">A part of it is malformed.</exception>
    /// <exception cref="UnprovenReceiptException">It does not prove it; the message says why.</exception>
    /// <exception cref="NewerFormatException">All its signatures and hashes hold, and a newer release made it.</exception>
    public AnswerStatement Verify(GenesisDocument genesis, IReadOnlyList<string>? texts = null, IReadOnlyList<string>? images = null)
    {
        var answer = RouterNote<AnswerStatement>.Read(Note, genesis);
        var unknown = Ledger?.Verify(Note, genesis);
        if (texts is not null && !texts.SequenceEqual(answer.Facts.Texts ?? []))
            throw new UnprovenReceiptException("The receipt is valid, but it does not match the answer's text.");
        if (images is not null && !images.SequenceEqual(answer.Facts.Images ?? []))
            throw new UnprovenReceiptException("The receipt is valid, but it does not match these images. "
                + (answer.Facts.Images is { } named ? $"It names {named.Count}: give each file as it was sent, in the request's order." : "It names none."));
        return (answer.Unknown ?? unknown ?? (Version > Newest ? $"its version {Version}" : null)) is { } newer
            ? throw new NewerFormatException("The receipt's signatures hold, but it", newer)
            : answer.Act!;
    }
}

/// <summary>Where the ledger has a note of a router's: in the tree whose root one of its reports names.</summary>
/// <param name="Index">Of the note in that tree.</param>
/// <param name="Path">Hashes from it up to the root, in base64.</param>
/// <param name="Entry">The report.</param>
/// <param name="Proof">That the report is in the ledger: C2SP tlog-proof.</param>
public sealed record LedgerPart(long Index, IReadOnlyList<string> Path, JsonElement Entry, string Proof)
{
    /// <returns>What in it this release does not know; null: nothing.</returns>
    internal string? Verify(string note, GenesisDocument genesis)
    {
        var entry = LedgerEntry.Parse(Encoding.UTF8.GetBytes(CanonicalJson.Of(Entry)));
        if (!LedgerProof.Parse(Proof).Proves(entry, genesis.LogKey, genesis.Configuration.Witnesses, out var reason))
            throw new UnprovenReceiptException(reason);
        if (entry.Type != EntryTypes.Audits)
            throw new UnprovenReceiptException("The ledger entry is not a report from a router of this mesh.");
        var report = RouterNote<AuditReport>.Read(SignedAct.NoteIn(entry) ?? "", genesis);
        if (report.Facts is not { Heads: { } heads, Root: { } root }
            || !MerkleProofs.IsIncluded(MerkleTree.Leaf(Encoding.UTF8.GetBytes(note)), Index, heads, [.. Path.Select(Hash.FromBase64)], Hash.FromHex(root)))
            throw new UnprovenReceiptException("The router's report in the ledger does not include this answer.");
        return report.Unknown ?? (entry.HasUnknownFields ? "all fields of its ledger entry" : null);
    }
}

/// <summary>A receipt does not prove what it says.</summary>
public sealed class UnprovenReceiptException(string message) : Exception(message);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(AnswerReceipt))]
[JsonSerializable(typeof(NoteFacts))]
internal sealed partial class ReceiptsJson : JsonSerializerContext;
