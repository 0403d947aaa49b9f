using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Proofs;
using Mesh.Ledger.Signing;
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

    /// <exception cref="FormatException">It is no receipt that this build understands.</exception>
    public static AnswerReceipt Parse(JsonElement json)
    {
        try
        {
            var receipt = json.Deserialize(ReceiptsJson.Default.AnswerReceipt) ?? throw new FormatException("The receipt is null.");
            return receipt.Version == Newest ? receipt : throw new FormatException($"The receipt has version {receipt.Version}; this build reads version {Newest}.");
        }
        catch (JsonException fault)
        {
            throw new FormatException($"Not a valid answer receipt: {JsonFault.Of(fault)}", fault);
        }
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, ReceiptsJson.Default.AnswerReceipt);

    /// <summary>What it proves.</summary>
    /// <exception cref="FormatException">A part of it is malformed.</exception>
    /// <exception cref="UnprovenReceiptException">It does not prove it; the message says why.</exception>
    public AnswerStatement Verify(GenesisDocument genesis)
    {
        SignedAct<AnswerStatement> signed;
        try
        {
            signed = SignedAct.Parse<AnswerStatement>(Note);
        }
        catch (ActRefusedException fault)
        {
            throw new FormatException(fault.Message, fault);
        }
        if (!IsSigned(signed, signed.Act.Router, genesis))
            throw new UnprovenReceiptException($"No router '{signed.Act.Router}' of the mesh '{genesis.Mesh}' signed it.");
        Ledger?.Verify(Note, genesis);
        return signed.Act;
    }

    internal static bool IsSigned<T>(SignedAct<T> act, string router, GenesisDocument genesis) where T : IAct<T> =>
        act.Act.Mesh == genesis.Mesh && genesis.Configuration.Nodes.Any(n => n.Name == router && n.Kind == NodeKind.Router && act.Note.IsSignedBy(n.Verifier.As(KeyKind.Note)));
}

/// <summary>Where the ledger has a note of a router's: in the tree whose root one of its reports names.</summary>
/// <param name="Index">Of the note in that tree.</param>
/// <param name="Path">Hashes from it up to the root, in base64.</param>
/// <param name="Entry">The report.</param>
/// <param name="Proof">That the report is in the ledger: C2SP tlog-proof.</param>
public sealed record LedgerPart(long Index, IReadOnlyList<string> Path, JsonElement Entry, string Proof)
{
    internal void Verify(string note, GenesisDocument genesis)
    {
        var entry = LedgerEntry.Parse(Encoding.UTF8.GetBytes(CanonicalJson.Of(Entry)));
        if (!LedgerProof.Parse(Proof).Proves(entry, genesis.LogKey, genesis.Configuration.Witnesses, out var reason))
            throw new UnprovenReceiptException(reason);
        SignedAct<AuditReport> report;
        try
        {
            report = SignedAct.Parse<AuditReport>(entry.Body.TryGetProperty("note", out var text) && text.ValueKind == JsonValueKind.String ? text.GetString()! : "");
        }
        catch (ActRefusedException fault)
        {
            throw new FormatException(fault.Message, fault);
        }
        if (entry.Type != EntryTypes.Audits || !AnswerReceipt.IsSigned(report, report.Act.Router, genesis))
            throw new UnprovenReceiptException("The ledger entry is not a report from a router of this mesh.");
        if (!MerkleProofs.IsIncluded(MerkleTree.Leaf(Encoding.UTF8.GetBytes(note)), Index, report.Act.Heads, [.. Path.Select(Hash.FromBase64)], Hash.FromHex(report.Act.Root)))
            throw new UnprovenReceiptException("The router's report in the ledger does not include this answer.");
    }
}

/// <summary>A receipt does not prove what it says.</summary>
public sealed class UnprovenReceiptException(string message) : Exception(message);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(AnswerReceipt))]
internal sealed partial class ReceiptsJson : JsonSerializerContext;
