using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Texts;
using Mesh.Fieldprint.Records;
using Mesh.Platform.Files;

namespace Mesh.Features.Audits;

/// <param name="Bytes">32 random ones.</param>
public sealed record DrawSeed([property: JsonRequired] byte[] Bytes, [property: JsonRequired] DateTimeOffset Made)
{
    [JsonIgnore]
    public AuditDraw Draw { get; } = new(Bytes);

    public static DrawSeed New(DateTimeOffset now) => new(RandomNumberGenerator.GetBytes(32), now);
}

/// <summary><c>nodes/ROUTER/audits.json</c>.</summary>
/// <param name="Next">The seed that the ledger may have been told of; null unless seeds are just being changed.</param>
public sealed record AuditFile(
    [property: JsonRequired] int Version, [property: JsonRequired] DrawSeed Seed, [property: JsonRequired] IReadOnlyDictionary<string, ExpertAudits> Experts,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DrawSeed? Next = null)
{
    public const int Format = 1;
    private const int MaxBytes = 64 << 20;
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web);

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, Json);

    /// <summary>What is missing or damaged starts anew. The ledger keeps the breaches, and an expert without audits has to prove itself again.</summary>
    /// <param name="fault">Why the file could not be used as it is; null if it could, or if there is none.</param>
    /// <exception cref="NewerFormatException">A newer release wrote it.</exception>
    public static AuditFile Read(string path, DateTimeOffset now, out string? fault)
    {
        var (file, text) = (new AuditFile(Format, DrawSeed.New(now), new Dictionary<string, ExpertAudits>()), (string?)null);
        fault = null;
        if (!Path.Exists(path))
            return file;
        try
        {
            text = TextFile.Read(path, MaxBytes);
            if (Parse<Header>(text).Version is > Format and var version)
                throw new NewerFormatException(path, $"format {version}");
            // A damaged seed must not clear an expert that was found wrong.
            var experts = Parse<History>(text).Experts;
            file = experts.Keys.All(name => ExpertId.TryParse(name, out _)) ? file with { Experts = experts } : throw new JsonException("An expert's name is not valid.");
            return Parse<AuditFile>(text);
        }
        catch (Exception damaged) when (damaged is JsonException or ArgumentException or InvalidDataException)
        {
            fault = JsonFault.Of(damaged, text);
            return file;
        }
    }

    private static T Parse<T>(string text) => JsonFile.Parse<T>(text, Json) ?? throw new JsonException("It is empty.");

    private sealed record Header([property: JsonRequired] int Version);

    private sealed record History([property: JsonRequired] IReadOnlyDictionary<string, ExpertAudits> Experts);
}
