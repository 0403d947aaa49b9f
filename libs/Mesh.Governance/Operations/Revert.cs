using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Governance.Configurations;

namespace Mesh.Governance.Operations;

/// <summary>Takes a change out of a later configuration by a three-way merge. Ledgers replay it, so its results must stay.</summary>
internal sealed class Revert
{
    private readonly List<string[]> _paths = [];

    public Revert(MeshConfiguration before, MeshConfiguration after, MeshConfiguration now)
    {
        var tuned = before.Tunings.Concat(after.Tunings).Concat(now.Tunings).Select(tuning => tuning.Expert).Distinct().ToArray();
        var merged = Merge([], Json(now), Json(after), Json(before), false).Deserialize(GovernanceJson.Default.MeshConfiguration)!;
        Result = merged.WithModels(merged.Tunings, merged.EnsembleVoters) with { Canary = now.Canary, Machines = now.Machines };

        JsonNode? Json(MeshConfiguration stored) => JsonSerializer.SerializeToNode(stored.WithoutMachines() with
        {
            Version = now.Version,
            Canary = null,
            Labels = LabelSettings.Of(stored.Promotions),
            Voted = stored.Settings with { Tunings = [.. tuned.Select(id => TuningChanges.Of(stored, id))] },
        }, GovernanceJson.Default.MeshConfiguration);
    }

    public MeshConfiguration Result { get; }

    /// <summary>Whether a value is no longer the one that the change set. <see cref="Result"/> keeps such a value.</summary>
    public bool IsOverwritten { get; private set; }

    /// <summary>Whether the two changes set the same value, or one a part of the other's.</summary>
    public bool Overlaps(Revert other) => _paths.Any(a => other._paths.Any(b => a.Zip(b).All(names => names.First == names.Second)));

    private JsonNode? Merge(string[] path, JsonNode? now, JsonNode? from, JsonNode? to, bool isInList)
    {
        // A list is a set, unless people decide on it as a whole.
        var shape = now ?? from ?? to;
        var hasParts = shape is JsonObject ? !isInList || (now, from, to) is (not null, not null, not null)
            : shape is JsonArray && !isInList && path is not ([_, "phase_thresholds" or "voters"] or [_, "ensemble_voters", _]);
        // A section that is gone by now is built again with its empty lists, which the reader requires.
        if (JsonNode.DeepEquals(from, to) && (now is not null || !hasParts))
            return now?.DeepClone();
        if (!hasParts)
        {
            _paths.Add(path);
            IsOverwritten |= !JsonNode.DeepEquals(now, from);
            return (JsonNode.DeepEquals(now, from) ? to : now)?.DeepClone();
        }
        var (current, set, earlier) = (Parts(now), Parts(from), Parts(to));
        var parts = earlier.Keys.Union(current.Keys).Union(set.Keys).Select(key => KeyValuePair.Create(key, Merge([.. path, key],
            current.GetValueOrDefault(key), set.GetValueOrDefault(key), earlier.GetValueOrDefault(key), isInList || shape is JsonArray)))
            .Where(part => part.Value is not null);
        JsonNode merged = shape is JsonArray ? new JsonArray([.. parts.Select(part => part.Value)])
            : new JsonObject(parts.OrderBy(part => part.Key, StringComparer.Ordinal));
        // These are left out when they say nothing, so that one configuration has one form.
        return IsEmpty(merged) && path is ["security" or "labels" or "pools"] or ["pools", _] or ["extensions", _, _]
            or [.., "learning" or "ignored" or "expelled" or "replicas" or "examples" or "named"] ? null : merged;
    }

    private static bool IsEmpty(JsonNode? node) => node is JsonObject o ? o.All(p => IsEmpty(p.Value)) : node is JsonArray { Count: 0 };

    private static OrderedDictionary<string, JsonNode?> Parts(JsonNode? node) => node is JsonArray list
        ? new(list.DistinctBy(KeyOf).Select(element => KeyValuePair.Create(KeyOf(element), element))) : new(node as JsonObject ?? []);

    private static string KeyOf(JsonNode? element) => element is JsonObject item
        && (item["id"] ?? item["name"] ?? item["expert"] ?? item["hash"]) is { } id ? $"{id}{item["purpose"]}" : element!.ToJsonString();
}
