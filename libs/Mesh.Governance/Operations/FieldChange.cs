using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>One field that differs.</summary>
/// <param name="Path">Names joined by dots; an element of a list goes by its name, a promoted value by its purpose and hash: <c>members.ada.roles</c>, <c>routing.experts.quarantined.unix</c>.</param>
/// <param name="Before">Null where there was none.</param>
/// <param name="After">Null where there is none any more.</param>
public sealed record FieldChange(string Path, JsonElement? Before, JsonElement? After)
{
    /// <summary>The same for people. There are several where a whole section comes or goes.</summary>
    public IReadOnlyList<string> Sentences => [.. ChangeSentences.Of(this)];

    /// <summary>Every field of two configurations that differs, but the version and the machines, which no vote changes.</summary>
    public static IReadOnlyList<FieldChange> Between(MeshConfiguration before, MeshConfiguration after)
    {
        var changes = new List<FieldChange>();
        Compare(changes, "", Json(Plain(before), after), Json(Plain(after), before));
        var yes = JsonElement.Parse("true");
        changes.AddRange(MemoryChanges.Added(before, after).Select(hash => new FieldChange($"shared_memories.{hash}", null, yes)));
        changes.AddRange(MemoryChanges.Added(after, before).Select(hash => new FieldChange($"shared_memories.{hash}", yes, null)));
        changes.AddRange(GrantChanges.Added(before, after).Select(grant => new FieldChange($"grants.{grant.Key}.{grant.User}", null, yes)));
        changes.AddRange(GrantChanges.Added(after, before).Select(grant => new FieldChange($"grants.{grant.Key}.{grant.User}", yes, null)));
        if (before.AllowsAlone != after.AllowsAlone)
            changes.Add(new("alone", before.AllowsAlone is { } was ? JsonSerializer.SerializeToElement(was) : null,
                JsonSerializer.SerializeToElement(after.AllowsAlone)));
        changes.AddRange(after.Voters.Except(before.Voters).Select(voter => new FieldChange($"voters.{voter}", null, yes)));
        changes.AddRange(before.Voters.Except(after.Voters).Select(voter => new FieldChange($"voters.{voter}", yes, null)));
        foreach (var name in before.EnsembleVoters.Keys.Union(after.EnsembleVoters.Keys))
            Compare(changes, $"ensembles.{name}.voters", Voters(before, name), Voters(after, name), splitsLists: false);
        foreach (var id in before.Tunings.Concat(after.Tunings).Select(tuning => tuning.Expert).Distinct())
            Compare(changes, $"models.{id}", Tuning(before, id), Tuning(after, id), splitsLists: false);
        foreach (var name in NamedIn(before).Concat(NamedIn(after)).Select(model => model.Name).Distinct())
            if (Named(before, name) is var old && Named(after, name) is var now && $"{old}" != $"{now}")
                changes.Add(new($"created_models.{name}", old, now));
        return changes;

        static IEnumerable<NamedModel> NamedIn(MeshConfiguration stored) => stored.Routing.Experts.Named ?? [];

        static JsonElement? Named(MeshConfiguration stored, string name) => NamedIn(stored).FirstOrDefault(one => one.Name == name) is { } model
            ? JsonSerializer.SerializeToElement(model, GovernanceJson.Default.NamedModel) : null;

        static JsonElement? Voters(MeshConfiguration stored, string name) => stored.EnsembleVoters.TryGetValue(name, out var voters)
            ? JsonSerializer.SerializeToElement(voters, GovernanceJson.Default.IReadOnlyListExpertId) : null;

        static JsonElement Tuning(MeshConfiguration stored, ExpertId id) =>
            JsonSerializer.SerializeToElement(TuningChanges.Of(stored, id), GovernanceJson.Default.ModelTuning);

        static MeshConfiguration Plain(MeshConfiguration stored) =>
            ToolGrants.With(stored, []) with
            {
                Voted = null,
                Labels = LabelSettings.Of(stored.Promotions),
                Routing = stored.Routing with { Experts = stored.Routing.Experts with { Named = null } },
            };
    }

    /// <summary>The fields of what comes or goes as a whole, without the name that its path has; null for anything else.</summary>
    internal List<FieldChange>? Parts() => (Before is null) == (After is null) ? null : Fields(Before ?? After)?
        .Where(field => field.Key is not ("id" or "name") || (Before ?? After)?.ValueKind == JsonValueKind.Array)
        .Select(one => new FieldChange($"{Path}.{one.Key}", Before is null ? null : one.Value, After is null ? null : one.Value)).ToList();

    private static JsonElement Json(MeshConfiguration configuration, MeshConfiguration other)
    {
        // A pool that only the other one names has no settings here, so that single settings are listed.
        var pools = (configuration.Pools?.Keys ?? []).Union(other.Pools?.Keys ?? [])
            .ToDictionary(family => family, family => configuration.Pools?.GetValueOrDefault(family) ?? new());
        var compared = configuration with { Version = 0, Pools = pools, Fleets = configuration.Fleets ?? [], Machines = null };
        return JsonSerializer.SerializeToElement(compared, GovernanceJson.Default.MeshConfiguration);
    }

    private static void Compare(List<FieldChange> changes, string path, JsonElement? before, JsonElement? after, bool splitsLists = true)
    {
        if (before is { } a && after is { } b && JsonElement.DeepEquals(a, b))
            return;
        if ((splitsLists || before?.ValueKind != JsonValueKind.Array) && Fields(before) is { } left && Fields(after) is { } right)
            foreach (var name in left.Keys.Union(right.Keys))
                Compare(changes, path.Length == 0 ? name : $"{path}.{(path == "pools" ? PoolSettings.Short(name) : name)}",
                    Get(left, name), Get(right, name), splitsLists);
        else
            changes.Add(new(path, before, after));
    }

    private static JsonElement? Get(Dictionary<string, JsonElement> fields, string name) => fields.TryGetValue(name, out var value) ? value : null;

    /// <summary>The parts of an object by their names, of a list by its elements' names; null for what is compared as a whole.</summary>
    private static Dictionary<string, JsonElement>? Fields(JsonElement? value) => value switch
    {
        { ValueKind: JsonValueKind.Object } o => o.EnumerateObject().ToDictionary(p => p.Name, p => p.Value),
        { ValueKind: JsonValueKind.Array } a when a.EnumerateArray().All(e => NameOf(e) is not null) && a.EnumerateArray().DistinctBy(NameOf).Count() == a.GetArrayLength() =>
            a.EnumerateArray().ToDictionary(e => NameOf(e)!),
        _ => null,
    };

    private static string? NameOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.String => element.GetString(),
        JsonValueKind.Object when element.TryGetProperty("name", out var name) => name.GetString(),
        JsonValueKind.Object when element.TryGetProperty("id", out var id) => id.GetString(),
        JsonValueKind.Object when element.TryGetProperty("purpose", out var purpose) && element.TryGetProperty("hash", out var hash) => $"{purpose.GetString()}.{hash.GetString()}",
        _ => null,
    };
}
