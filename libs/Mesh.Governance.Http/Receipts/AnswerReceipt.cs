using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Genesis;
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
/// <param name="Configurations">
/// Committed versions, oldest first: each change of witnesses, and one that lists the router's key. Null: the genesis is enough.
/// </param>
public sealed record AnswerReceipt(int Version, string Note, LedgerPart? Ledger = null, IReadOnlyList<ConfigurationReceipt>? Configurations = null)
{
    public const int Newest = 1;
    public const int MostBytes = 1 << 20;
    public const int MaxConfigurations = WitnessChain.MaxChanges + 1;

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

    /// <summary>With the versions that it needs to verify. Most need none.</summary>
    /// <param name="versions">See <see cref="Configurations"/>.</param>
    public AnswerReceipt With(IReadOnlyList<ConfigurationReceipt> versions, GenesisDocument genesis)
    {
        if (versions.Count == 0)
            return this;
        try
        {
            Verify(genesis);
            return this;
        }
        catch (Exception fault) when (fault is UnprovenReceiptException or FormatException or NewerFormatException)
        {
            return this with { Configurations = versions };
        }
    }

    /// <summary>What it proves.</summary>
    /// <param name="texts">Hashes of the answer that it came with; null: it stands alone.</param>
    /// <param name="images">Hashes of all the request's images, in their order; null: they are not checked.</param>
    /// <exception cref="FormatException">A part of it is malformed.</exception>
    /// <exception cref="UnprovenReceiptException">It does not prove it; the message says why.</exception>
    /// <exception cref="NewerFormatException">All its signatures and hashes hold, and a newer release made it.</exception>
    public AnswerStatement Verify(GenesisDocument genesis, IReadOnlyList<string>? texts = null, IReadOnlyList<string>? images = null)
    {
        var versions = ProvenVersions(genesis);
        var answer = RouterNote<AnswerStatement>.Read(Note, versions);
        var unknown = Ledger?.Verify(Note, genesis.LogKey, versions);
        if (texts is not null && !texts.SequenceEqual(answer.Facts.Texts ?? []))
            throw new UnprovenReceiptException("The receipt is valid, but it does not match the answer's text.");
        if (images is not null && !images.SequenceEqual(answer.Facts.Images ?? []))
            throw new UnprovenReceiptException("The receipt is valid, but it does not match these images. "
                + (answer.Facts.Images is { } named ? $"It names {named.Count}: give each file as it was sent, in the request's order." : "It names none."));
        return (answer.Unknown ?? unknown ?? (Version > Newest ? $"its version {Version}" : null)) is { } newer
            ? throw new NewerFormatException("The receipt's signatures hold, but it", newer)
            : answer.Act!;
    }

    /// <summary>The genesis's first. Each is committed by the witnesses of the one before, as a node checks it.</summary>
    private List<MeshConfiguration> ProvenVersions(GenesisDocument genesis)
    {
        if (Configurations is { } all && (all.Count > MaxConfigurations || all.Contains(null)))
            throw new FormatException($"A receipt can have at most {MaxConfigurations} configurations, and none can be null.");
        List<MeshConfiguration> versions = [genesis.Configuration];
        foreach (var given in Configurations ?? [])
            try
            {
                var next = given.Verify(genesis, versions[^1].Witnesses).Configuration;
                versions.Add(next.Version > versions[^1].Version ? next : throw new UnprovenException("It is not newer than the one before it."));
            }
            catch (UnprovenException fault)
            {
                throw new UnprovenReceiptException($"A configuration in the receipt is not proven. {fault.Message}");
            }
        return versions;
    }
}

/// <summary>Where the ledger has a note of a router's: in the tree whose root one of its reports names.</summary>
/// <param name="Index">Of the note in that tree.</param>
/// <param name="Path">Hashes from it up to the root, in base64.</param>
/// <param name="Entry">The report.</param>
/// <param name="Proof">That the report is in the ledger: C2SP tlog-proof.</param>
/// <param name="Batch">Of a fleet: the tree is that of a replica's report, which the entry has in its own tree. Null otherwise.</param>
public sealed record LedgerPart(long Index, IReadOnlyList<string> Path, JsonElement Entry, string Proof, BatchPart? Batch = null)
{
    /// <returns>What in it this release does not know; null: nothing.</returns>
    internal string? Verify(string note, VerifierKey log, IReadOnlyList<MeshConfiguration> versions)
    {
        var (entry, proof) = (LedgerEntry.Parse(Encoding.UTF8.GetBytes(CanonicalJson.Of(Entry))), LedgerProof.Parse(Proof));
        string? reason = null;
        if (!versions.Any(version => proof.Proves(entry, log, version.Witnesses, out reason)))
            throw new UnprovenReceiptException(reason!);
        if (entry.Type != EntryTypes.Audits)
            throw new UnprovenReceiptException("The ledger entry is not a report from a router of this mesh.");
        var report = RouterNote<AuditReport>.Read(SignedAct.NoteIn(entry) ?? "", versions, isBatch: Batch is not null);
        var replica = Batch is null ? null : RouterNote<ReplicaAudits>.Read(Batch.Note, versions);
        if (!Includes(replica?.Facts ?? report.Facts, note, Index, Path) || (Batch is not null && !Includes(report.Facts, Batch.Note, Batch.Index, Batch.Path)))
            throw new UnprovenReceiptException("The router's report in the ledger does not include this answer.");
        return report.Unknown ?? replica?.Unknown ?? (entry.HasUnknownFields ? "all fields of its ledger entry" : null);
    }

    private static bool Includes(NoteFacts report, string note, long index, IReadOnlyList<string> path) => report is { Heads: { } heads, Root: { } root }
        && MerkleProofs.IsIncluded(MerkleTree.Leaf(Encoding.UTF8.GetBytes(note)), index, heads, [.. path.Select(Hash.FromBase64)], Hash.FromHex(root));
}

/// <summary>Where a fleet's report has that of one of its replicas.</summary>
/// <param name="Note">The <see cref="ReplicaAudits"/>.</param>
/// <param name="Index">Of it in the tree of the fleet's report.</param>
/// <param name="Path">Hashes from it up to the root, in base64.</param>
public sealed record BatchPart(string Note, long Index, IReadOnlyList<string> Path);

/// <summary>A receipt does not prove what it says.</summary>
public sealed class UnprovenReceiptException(string message) : Exception(message);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(AnswerReceipt))]
[JsonSerializable(typeof(NoteFacts))]
internal sealed partial class ReceiptsJson : JsonSerializerContext;
