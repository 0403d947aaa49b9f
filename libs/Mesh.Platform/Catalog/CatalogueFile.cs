using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Texts;
using Mesh.Platform.Files;

namespace Mesh.Platform.Catalog;

/// <summary>A JSON file that lists experts and ensembles. Null in a field that may be left out means that it is left out.</summary>
internal sealed class CatalogueFile(string file, string? endpoint)
{
    private const int MostTemplateBytes = 256 << 10;
    private const int MaxNameLength = 128;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        ReadCommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    private readonly string _folder = Path.GetDirectoryName(file)!;

    /// <exception cref="CatalogException">It cannot be read or is malformed; the message names the file and the place.</exception>
    public void AddTo(List<ListedExpert> experts, List<ListedEnsemble> ensembles)
    {
        var text = "";
        try
        {
            text = TextFile.Read(file);
            var content = JsonSerializer.Deserialize<Content>(text, Json);
            // A file may only name ensembles, of experts that the rest of the list brings.
            if (content is not ({ Experts.Count: > 0 } or { Ensembles.Count: > 0 }))
                throw Wrong("experts", "lists no expert; it must be a list such as [ { \"path\": \"model.gguf\" } ].");
            experts.AddRange((content.Experts ?? []).Select((entry, i) => new ListedExpert(SpecOf(entry, $"experts[{i}]"), new(file, $"experts[{i}]"))));
            ensembles.AddRange((content.Ensembles ?? []).Select((entry, i) => EnsembleOf(entry, $"ensembles[{i}]")));
        }
        catch (JsonException fault)
        {
            throw new CatalogException($"The catalogue '{file}' is malformed: {JsonFault.Of(fault, text)}");
        }
        catch (Exception fault) when (IsUnreadable(fault))
        {
            throw new CatalogException($"The catalogue cannot be read: {fault.Message}");
        }
    }

    private ExpertSpec SpecOf(Entry? entry, string at)
    {
        if (entry is null)
            throw Wrong(at, "is null; it must be an object with a 'path'.");
        var server = ServerOf(entry.Path, $"{at}.path");
        var model = server?.ToString() ?? ModelOf(entry.Path, $"{at}.path");
        var isId = ExpertId.TryParse(entry.Name, out var id);
        var spec = new ExpertSpec
        {
            Id = isId ? id : entry.Name is null ? server?.Id ?? ExpertId.FromText(ModelName.ExpertOf(model)) : ExpertId.FromText(Checked(entry.Name, $"{at}.name")),
            GivenName = isId ? null : entry.Name,
            Aliases = NamesOf(entry.Aliases, $"{at}.aliases"),
            KeepAlive = KeepAliveOf(entry, at),
            ThinksUnasked = entry.Reasoning,
            Race = CountOf(entry.Race, $"{at}.race", RaceReport.MaxSamples),
            Replicas = CountOf(entry.Replicas, $"{at}.replicas", ExpertSpec.MaxReplicas) ?? 1,
            Stages = entry.Split is { } split ? SplitSetting.Read(split) ?? throw Wrong($"{at}.split", $"is {Shown(split)}; it must be {SplitSetting.Rule}.") : null,
            ModelPath = model,
            DraftModelPath = entry.Draft is null ? null : ModelOf(entry.Draft, $"{at}.draft"),
            ProjectorPath = entry.Projector is { } projector ? ProjectorOf(projector, $"{at}.projector") : null,
            Adapters = [.. (entry.Adapters ?? []).Select((adapter, i) => AdapterOf(adapter, $"{at}.adapters[{i}]"))],
            Threads = entry.Threads,
            GpuLayers = entry.GpuLayers ?? ExpertSpec.FittingLayers,
            ContextLength = entry.ContextLength,
            Description = entry.Description,
            Examples = entry.Examples is null ? null
                : ExampleQuestions.TryCreate(entry.Examples, out var examples, out var fault) ? examples : throw Wrong($"{at}.examples", fault),
            ChatTemplate = entry.ChatTemplate is null ? null : TemplateOf(entry.ChatTemplate, $"{at}.chat_template"),
        };
        if (ServerAddress.FaultOf(spec, isAtRunTime: false) is { } refusal)
            throw Wrong(at, $"is not valid. {refusal}");
        return SplitSetting.ConflictOf(spec) is { } conflict ? throw Wrong($"{at}.split", $"is not allowed: {conflict}") : spec;
    }

    private ListedEnsemble EnsembleOf(Ensemble? entry, string at)
    {
        if (entry is null)
            throw Wrong(at, "is null; it must be an object with a 'name' and 'experts'.");
        var name = Checked(entry.Name, $"{at}.name");
        if (name == CatalogueNames.DefaultEnsemble && entry.Experts is not null)
            throw Wrong($"{at}.experts", $"is not allowed: '{name}' is the default ensemble, which only takes aliases. Give this ensemble another name.");
        if (name != CatalogueNames.DefaultEnsemble && entry.Experts is not { Count: > 0 })
            throw Wrong($"{at}.experts", "lists no expert; it must be a list of at least one name.");
        var spec = new EnsembleSpec(name, []) { Aliases = NamesOf(entry.Aliases, $"{at}.aliases"), Description = entry.Description };
        string[] members = [.. (entry.Experts ?? []).Select((member, i) => member ?? throw Wrong($"{at}.experts[{i}]", "is null; it must be the name of an expert."))];
        if (entry is { Consensus: true, Race: not null })
            throw Wrong($"{at}.race", "is not allowed in a consensus, which needs every answer.");
        var race = CountOf(entry.Race, $"{at}.race", RaceReport.MaxSamples);
        return new(spec with { Consensus = ConsensusOf(entry, members, at), Race = race }, members, new(file, at));
    }

    private ConsensusSpec? ConsensusOf(Ensemble entry, string[] members, string at)
    {
        if (entry.Consensus != true)
            return entry is { Escalate: null, Weights: null } ? null : throw Wrong($"{at}.{(entry.Escalate is null ? "weights" : "escalate")}", "needs \"consensus\": true.");
        if (entry.Name == CatalogueNames.DefaultEnsemble)
            throw Wrong($"{at}.consensus", "is not allowed in the default ensemble. Give this ensemble another name, and list its experts.");
        if (members.Length > ConsensusSpec.MaxMembers)
            throw Wrong($"{at}.experts", $"lists {members.Length} experts; a consensus has at most {ConsensusSpec.MaxMembers}.");
        ConsensusMember[] weighted = [.. members.Select((name, i) => new ConsensusMember(Checked(name, $"{at}.experts[{i}]")))];
        foreach (var (name, given) in entry.Weights ?? [])
        {
            var index = Array.IndexOf(members, name);
            if (index < 0)
                throw Wrong($"{at}.weights", $"names '{name}', but the ensemble's experts are {string.Join(", ", members)}.");
            weighted[index] = given.ValueKind == JsonValueKind.Number && given.TryGetDecimal(out var weight) && weight is >= 0 and <= ConsensusSpec.MaxWeight ? new(name, weight)
                : throw Wrong($"{at}.weights.{name}", $"is {Shown(given)}; it must be a number from 0 to {ConsensusSpec.MaxWeight}, such as 0.7.");
        }
        return new(weighted, entry.Escalate is null ? null : Checked(entry.Escalate, $"{at}.escalate"));
    }

    private TimeSpan? KeepAliveOf(Entry entry, string at)
    {
        if (entry is { KeepAlive: not null, SnakeKeepAlive: not null })
            throw Wrong(at, "has both 'keep_alive' and 'keepAlive'. Remove one of them.");
        return (entry.SnakeKeepAlive ?? entry.KeepAlive) is not { } given ? null
            : KeepAliveTime.Read(given) ?? throw Wrong($"{at}.{(entry.KeepAlive is null ? "keep_alive" : "keepAlive")}", $"is {Shown(given)}; it must be {KeepAliveTime.Rule}.");
    }

    private int? CountOf(JsonElement? value, string at, int most) => value is not { } given ? null
        : given.ValueKind == JsonValueKind.Number && given.TryGetInt32(out var number) && number >= 1 && number <= most ? number
        : throw Wrong(at, $"is {Shown(given)}; it must be a whole number from 1 to {most}.");

    private static string Shown(JsonElement value) => value.GetRawText() is var text && text.Length <= 40 ? text : text[..40] + "...";

    private string[] NamesOf(IReadOnlyList<string?>? names, string at) => [.. (names ?? []).Select((name, i) => Checked(name, $"{at}[{i}]"))];

    private string Checked(string? name, string at) =>
        name is { Length: > 0 and <= MaxNameLength } && char.IsLetterOrDigit(name[0]) && !char.IsWhiteSpace(name[^1]) && !name.Any(char.IsControl) ? name : throw Wrong(at,
            $"is not a valid name. A name has 1 to {MaxNameLength} characters on one line, such as letters, digits and . _ - : /. " +
            "It must begin with a letter or digit, and must not end with a space.");

    private ServerAddress? ServerOf(string? given, string at)
    {
        try
        {
            return ServerAddress.Is(given ?? "") ? ServerAddress.Parse(given!).From(_folder) : null;
        }
        catch (CatalogException fault)
        {
            throw Wrong(at, $"names no server. {fault.Message}");
        }
    }

    private string ModelOf(string? given, string at)
    {
        var path = PathOf(given, at);
        try
        {
            return ModelName.OfEntry(given!, path, endpoint);
        }
        catch (CatalogException fault)
        {
            throw Wrong(at, $"names no model. {fault.Message}");
        }
    }

    private string? ProjectorOf(JsonElement given, string at) => given.ValueKind switch
    {
        JsonValueKind.True => null,
        JsonValueKind.False => ExpertSpec.NoProjector,
        JsonValueKind.String when ModelOf(given.Deserialize<string>(), at) is var file && (!ModelName.IsOfHub(file) || ModelFiles.IsGguf(file)) => file,
        _ => throw Wrong(at, $"is {Shown(given)}; it must be a file, hf:OWNER/REPO/FILE.gguf, or false for none."),
    };

    private AdapterSpec AdapterOf(AdapterSpec? adapter, string at) =>
        adapter is null ? throw Wrong(at, "is null; it must be an object with a 'path'.")
        : !float.IsFinite(adapter.Scale) ? throw Wrong($"{at}.scale", "is out of range; it must be a number such as 0.7.")
        : adapter with { Path = PathOf(adapter.Path, $"{at}.path") };

    private string TemplateOf(string given, string at)
    {
        try
        {
            return TextFile.Read(PathOf(given, at), MostTemplateBytes);
        }
        catch (Exception fault) when (IsUnreadable(fault))
        {
            throw Wrong(at, $"cannot be read: {fault.Message}");
        }
    }

    private string PathOf(string? given, string at) =>
        string.IsNullOrWhiteSpace(given) ? throw Wrong(at, $"is {(given is null ? "null or missing" : "empty")}; it must name a file.")
        : given.Contains('\0') ? throw Wrong(at, "contains a null character, which is not allowed in a path.")
        : Path.GetFullPath(given, _folder);

    private CatalogException Wrong(string at, string why) => new(new CataloguePlace(file, at).Wrong(why));

    private static bool IsUnreadable(Exception fault) => fault is InvalidDataException or IOException or UnauthorizedAccessException;

    private sealed record Content(IReadOnlyList<Entry?>? Experts, IReadOnlyList<Ensemble?>? Ensembles);

    private sealed record Ensemble
    {
        public required string? Name { get; init; }
        public IReadOnlyList<string?>? Experts { get; init; }
        public bool? Consensus { get; init; }
        public Dictionary<string, JsonElement>? Weights { get; init; }
        public string? Escalate { get; init; }
        public JsonElement? Race { get; init; }
        public IReadOnlyList<string?>? Aliases { get; init; }
        public string? Description { get; init; }
    }

    private sealed record Entry
    {
        public string? Name { get; init; }
        public required string? Path { get; init; }
        public string? Draft { get; init; }
        public JsonElement? Projector { get; init; }
        public IReadOnlyList<AdapterSpec?>? Adapters { get; init; }
        public int? Threads { get; init; }
        public int? GpuLayers { get; init; }
        public int? ContextLength { get; init; }
        public string? Description { get; init; }
        public IReadOnlyList<string?>? Aliases { get; init; }
        public IReadOnlyList<string?>? Examples { get; init; }
        public JsonElement? Replicas { get; init; }
        public JsonElement? Split { get; init; }
        public JsonElement? KeepAlive { get; init; }
        public bool? Reasoning { get; init; }
        public JsonElement? Race { get; init; }

        [JsonPropertyName("keep_alive")]
        public JsonElement? SnakeKeepAlive { get; init; }

        [JsonPropertyName("chat_template")]
        public string? ChatTemplate { get; init; }
    }
}
