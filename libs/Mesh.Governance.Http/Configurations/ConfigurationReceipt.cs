using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Texts;
using Mesh.Governance.Acts;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.State;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Entries;
using Mesh.Ledger.Proofs;
using Mesh.Platform.Files;

namespace Mesh.Governance.Http.Configurations;

/// <summary>A version of the configuration as governance gives it to nodes (<c>POST /chorus/configuration</c>): the entry, and the proof that it is committed.</summary>
/// <param name="Entry">The ledger's entry.</param>
/// <param name="Proof">C2SP tlog-proof.</param>
public sealed record ConfigurationReceipt(JsonElement Entry, string Proof)
{
    public const int MostBytes = 256 * 1024;
    private const string Subject = "The mesh's configuration";

    public static ConfigurationReceipt Of(LedgerEntry entry, LedgerProof proof) => new(JsonElement.Parse(entry.Bytes.Span), proof.ToString());

    /// <exception cref="FormatException">It is no such receipt.</exception>
    public static ConfigurationReceipt Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, ReceiptJson.Default.ConfigurationReceipt) ?? throw new FormatException("The receipt is null.");
        }
        catch (JsonException fault)
        {
            throw new FormatException($"The receipt must be JSON with 'entry' and 'proof': {JsonFault.Of(fault)}", fault);
        }
    }

    /// <summary>The one that a node keeps. People may have put it back from a copy.</summary>
    /// <exception cref="FormatException">It is no such receipt.</exception>
    internal static ConfigurationReceipt Load(string path) => Parse(Encoding.UTF8.GetBytes(TextFile.Read(path)));

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, ReceiptJson.Default.ConfigurationReceipt);

    /// <summary>The version that it proves.</summary>
    /// <param name="policy">Who commits by the version that runs now.</param>
    /// <exception cref="FormatException">It is no entry of a valid configuration.</exception>
    /// <exception cref="NewerFormatException">It is committed, and a newer release wrote it.</exception>
    /// <exception cref="UnprovenException">It is not shown that the mesh committed it.</exception>
    internal Proven Verify(GenesisDocument genesis, WitnessPolicy policy)
    {
        var entry = LedgerEntry.Parse(Encoding.UTF8.GetBytes(CanonicalJson.Of(Entry)));
        if (entry.Type != EntryTypes.Configuration)
            throw new FormatException($"The entry's type is '{entry.Type}', not '{EntryTypes.Configuration}'.");
        var proof = LedgerProof.Parse(Proof);
        if (!proof.Proves(entry, genesis.LogKey, policy, out var reason))
            throw new UnprovenException(reason);
        if (entry.HasUnknownFields)
            throw new NewerFormatException(Subject, "all fields of its entry");
        MeshConfiguration configuration;
        try
        {
            configuration = entry.Body.Deserialize(GovernanceJson.Default.ConfigurationBody)?.Configuration ?? throw new FormatException("The entry has no configuration.");
        }
        catch (JsonException fault)
        {
            throw UnknownJson.In(entry.Body.GetRawText(), GovernanceJson.Default.ConfigurationBody) is { } unknown ? new NewerFormatException(Subject, unknown)
                : new FormatException($"The configuration is not valid: {JsonFault.Of(fault)}", fault);
        }
        if (configuration.Mesh != genesis.Mesh)
            throw new FormatException($"The configuration belongs to the mesh '{configuration.Mesh}'.");
        return GenesisDocument.Faults(configuration) is { } faults ? throw new FormatException(faults) : new(configuration, proof.Checkpoint, entry.Lamport);
    }

    /// <param name="Head">A committed one.</param>
    internal sealed record Proven(MeshConfiguration Configuration, SignedCheckpoint Head, long Lamport);
}

/// <summary>A receipt does not show what it claims.</summary>
internal sealed class UnprovenException(string message) : Exception(message);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ConfigurationReceipt))]
internal sealed partial class ReceiptJson : JsonSerializerContext;
