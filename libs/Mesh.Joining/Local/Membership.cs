using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Governance.Http.Doors;
using Mesh.Governance.Http.Joining;
using Mesh.Platform.Files;

namespace Mesh.Joining.Local;

/// <summary>What a machine last heard from its home, so that it can start without it (format 15). It goes when the membership ends.</summary>
public sealed record Membership(MeshFacts Facts)
{
    private const int MaxBytes = 16 << 20;

    /// <summary>Null: the home has not told.</summary>
    public DoorFacts? Door { get; init; }

    /// <summary>The experts that the ledger has of this machine. A halted mesh lets it come back only with these.</summary>
    public IReadOnlyList<ExpertId>? Registered { get; init; }

    /// <summary>By a model's id on this machine, its replica's name in the mesh. It stays when other models come and go.</summary>
    public IReadOnlyDictionary<string, ExpertId> Replicas { get; init; } = new Dictionary<string, ExpertId>();

    /// <summary>By a model's id on this machine.</summary>
    public IReadOnlyDictionary<string, Naming> Namings { get; init; } = new Dictionary<string, Naming>();

    /// <summary>By the id of an own model, its <see cref="ModelCard.OwnName"/>.</summary>
    public IReadOnlyDictionary<string, string> OwnNames { get; init; } = new Dictionary<string, string>();

    public IReadOnlyList<EnsembleSpec> Ensembles { get; init; } = [];

    /// <summary>Why the mesh has put this own machine out (format 34). Null: it has not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Refusal { get; init; }

    [JsonIgnore]
    public bool IsOwn => Door is { IsOwn: true };

    internal Membership Refused(string why) => this with { Door = Door is null ? null : Door with { IsOwn = false }, Refusal = IsOwn ? why : Refusal };

    /// <returns>Null: there is none that can be read. The machine then waits for its home.</returns>
    public static Membership? Read(string folder)
    {
        try
        {
            return BestEffort.Try(() => JsonSerializer.Deserialize<Membership>(TextFile.Read(FileIn(folder), MaxBytes), JsonSerializerOptions.Web))
                is { Facts: { }, Replicas: { }, Namings: { }, OwnNames: { }, Ensembles: { } } read ? read : null;
        }
        catch (Exception fault) when (fault is JsonException or FormatException or InvalidDataException)
        {
            return null;
        }
    }

    public void Write(string folder) => DurableFile.Write(FileIn(folder), ToJson());

    public bool IsSame(Membership other) => ToJson().AsSpan().SequenceEqual(other.ToJson());

    private static string FileIn(string folder) => Path.Combine(folder, "nodes", "membership.json");

    private byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web);
}
