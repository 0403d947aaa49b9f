using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Halts;
using Mesh.Governance.Http.Machines;
using Mesh.Governance.Members;
using Mesh.Ledger.Checkpoints;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Http.Nodes;

/// <summary>What a replica says of itself when it asks a witness for news (<c>POST /chorus/follow</c>). It is signed with the fleet's key.</summary>
/// <param name="Replica">The instance's name.</param>
/// <param name="Run">Tells apart the starts of its process.</param>
/// <param name="Created">Unix time in milliseconds.</param>
/// <param name="Configuration">The newest version that it has.</param>
public sealed record ReplicaReport(string Mesh, string Replica, string Run, long Created, long Configuration)
{
    public const int MaxNameLength = 253;
    private const string Header = "mesh-follow/v1";

    /// <summary>The version that its service has applied; null where nothing has to be.</summary>
    public long? Applied { get; init; }

    /// <summary>The version that runs.</summary>
    [JsonIgnore]
    public long Runs => Applied ?? Configuration;

    public bool Halted { get; init; }

    /// <summary>The entries of the ledger that it has read; null: it needs none.</summary>
    public long? Entries { get; init; }

    /// <summary>What a router measures while a change is tried. Only governance gets it.</summary>
    public JsonNode? Canary { get; init; }

    /// <summary>The <see cref="FleetNews.Tag"/> of this witness's last answer. The witness waits until it has something else to say.</summary>
    public string? Seen { get; init; }

    /// <summary>The <see cref="FleetNews.OrdersTag"/> of this witness's last answer.</summary>
    public string? SeenOrders { get; init; }

    internal string ToText() => $"{Header}\n{JsonSerializer.Serialize(this, FleetJson.Default.ReplicaReport)}\n";

    /// <exception cref="FormatException">It is no report.</exception>
    internal static ReplicaReport Parse(string text)
    {
        try
        {
            return text.Split('\n') is [Header, var json, ""]
                && JsonSerializer.Deserialize(json, FleetJson.Default.ReplicaReport) is { Replica.Length: > 0 and <= MaxNameLength, Run.Length: > 0 and <= 64 } report
                ? report : throw new FormatException($"The note must be the line '{Header}' and one line of JSON that names a replica.");
        }
        catch (JsonException fault)
        {
            throw new FormatException("The note's JSON is not a replica's report.", fault);
        }
    }
}

/// <summary>What governance adds to a witness's part; a service of its container.</summary>
public interface IReplicaOffice
{
    /// <param name="fleet">The one whose key signed the report.</param>
    void Record(Fleet fleet, ReplicaReport report);

    /// <returns>The entries that follow the first <paramref name="read"/>; null: there are none now.</returns>
    Task<LedgerPage?> PageAsync(long read, SignedCheckpoint head, CancellationToken cancellationToken);
}

/// <summary>A witness's answer to a <see cref="ReplicaReport"/>.</summary>
/// <param name="Configuration">The newest version that the witness has.</param>
/// <param name="Listed">False: that version lists no key that signed the report, and the replica is told nothing else.</param>
internal sealed record FleetNews(long Configuration, bool Listed)
{
    /// <summary>A witness answers after this at the latest, so that a dead connection is noticed.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    public string? Tag { get; init; }

    public string? OrdersTag { get; init; }

    /// <summary>Null: the replica has them.</summary>
    public WitnessOrders? Orders { get; init; }

    /// <summary>The next versions, oldest first. Each is verified by the witnesses of the one before.</summary>
    public IReadOnlyList<ConfigurationReceipt>? Receipts { get; init; }

    /// <summary>The newest committed checkpoint; null while the witness has heard none.</summary>
    public string? Head { get; init; }

    public LedgerPage? Page { get; init; }

    public static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
}

/// <summary>That nothing is halted cannot be proved, so the witness signs its answer, for one question.</summary>
/// <param name="News">A <see cref="FleetNews"/>.</param>
internal sealed record SignedNews(byte[] News, string Note)
{
    public static string TextOf(string question, byte[] news) =>
        $"mesh-news/v1\n{FleetNews.HashOf(question)}\n{Convert.ToHexStringLower(SHA256.HashData(news))}\n";

    /// <exception cref="FormatException">The note is none.</exception>
    public bool IsFrom(MeshNode witness, string question) =>
        SignedNote.Parse(Note) is var note && note.Text == TextOf(question, News) && note.IsSignedBy(witness.Verifier.As(KeyKind.Note));
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ReplicaReport))]
[JsonSerializable(typeof(FleetNews))]
[JsonSerializable(typeof(SignedNews))]
internal sealed partial class FleetJson : JsonSerializerContext;
