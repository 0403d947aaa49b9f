using System.Text.Json;
using System.Text.Json.Serialization;

namespace Mesh.Contracts.Experts;

/// <summary>The actor that tells a router without model files what the workers' <c>Mesh:Models</c> names. There is one, on any worker.</summary>
public static class CatalogueActorContract
{
    public const string ActorType = "CatalogueActor", Id = "catalogue";

    /// <summary><c>() -> string</c>: its worker's <see cref="SentCatalogue.Settings"/>.</summary>
    public const string Settings = "SettingsAsync";

    /// <summary><c>int offset -> byte[]</c>: a <see cref="FilePiece"/> of a <see cref="SentCatalogue"/>. Offset 0 takes the catalogue of now.</summary>
    public const string Read = "ReadAsync";
}

/// <summary>A <see cref="Catalogue"/> on its way to a router, with the gate that lies beside its models.</summary>
/// <param name="Settings">A line for the worker's models and one for its gate, which change with a deployment. A third line changes with the models' files.</param>
public sealed record SentCatalogue(string Settings, IReadOnlyList<SentExpert> Experts, IReadOnlyList<EnsembleSpec> Ensembles)
{
    /// <summary>Why the worker cannot read its catalogue.</summary>
    public string? Fault { get; init; }

    /// <summary>The worker's <c>Mesh:GateFile</c>.</summary>
    public string? GateFile { get; init; }

    /// <summary>The text of that file; null where the worker cannot read it.</summary>
    public string? Gate { get; init; }

    /// <inheritdoc cref="Catalogue.Stamps"/>
    public IReadOnlyDictionary<string, string>? Stamps { get; init; }

    /// <inheritdoc cref="Catalogue.Folders"/>
    public IReadOnlyList<IReadOnlyList<ExpertId>> Folders { get; init; } = [];

    /// <summary>Whether only files have changed between two values of <see cref="Settings"/>.</summary>
    public static bool IsSameDeployment(string settings, string other) => settings.Split('\n').Take(2).SequenceEqual(other.Split('\n').Take(2));

    public static SentCatalogue Of(string settings, Catalogue catalogue) =>
        new(settings, [.. catalogue.Experts.Select(SentExpert.Of)], catalogue.Ensembles) { Stamps = catalogue.Stamps, Folders = catalogue.Folders };

    /// <exception cref="JsonException">It is something else.</exception>
    public static SentCatalogue Parse(byte[] json) => JsonSerializer.Deserialize<SentCatalogue>(json, JsonSerializerOptions.Web) ?? throw new JsonException("It is empty.");

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, JsonSerializerOptions.Web);

    public Catalogue ToCatalogue() =>
        new([.. Experts.Select(e => e.ToSpec())], Ensembles)
        {
            Stamps = Stamps,
            Folders = Folders,
        };
}

/// <summary>A specification with what its own JSON leaves out.</summary>
public sealed record SentExpert(ExpertSpec Spec, string? GivenName, IReadOnlyList<string> Aliases, TimeSpan? KeepAlive)
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ModelTag>? Tags { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? ThinksUnasked { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Race { get; init; }

    public static SentExpert Of(ExpertSpec spec) =>
        new(spec, spec.GivenName, spec.Aliases, spec.KeepAlive)
        {
            Tags = spec.Tags.Count > 0 ? spec.Tags : null,
            ThinksUnasked = spec.ThinksUnasked,
            Race = spec.Race,
        };

    public ExpertSpec ToSpec() =>
        Spec with { GivenName = GivenName, Aliases = Aliases, KeepAlive = KeepAlive, Tags = Tags ?? [], ThinksUnasked = ThinksUnasked, Race = Race };
}
