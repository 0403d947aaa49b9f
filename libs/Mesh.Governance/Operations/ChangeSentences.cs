using System.Text.Json;
using Mesh.Ensemble;
using static Mesh.Governance.Configurations.PoolSettings;

namespace Mesh.Governance.Operations;

/// <summary>Plain sentences that follow from two configurations alone, so they serve any change and its undoing.</summary>
public static class ChangeSentences
{
    /// <summary>An operation with all of its fields, since a vote signs them all.</summary>
    public static string OfOperation(JsonElement operation) =>
        operation.ValueKind == JsonValueKind.Object && operation.TryGetProperty("kind", out var kind)
            ? Words($"{kind}") + Details(operation, "kind") : Text(operation);

    internal static IEnumerable<string> Of(FieldChange change)
    {
        var path = change.Path.Split('.');
        // A canary is a step on the way, and the change that it tries has its own differences.
        if (path is ["canary", ..])
            return [];
        if (path is ["created_models", ..])
            return OfModel(Join(path[1..]), change);
        if (Whole(path, change) is { } whole)
            return [whole];
        if (change.Parts() is { Count: > 0 } parts)
            return parts.SelectMany(Of);
        return path is ["pools", var pool, .. var rest]
            ? Of(change with { Path = Join(["routing", .. rest]) }).Select(sentence => $"In the pool {pool}: {sentence}")
            : Single(path, change) is { } single ? [single] : [];
    }

    private static IEnumerable<string> OfModel(string name, FieldChange change) =>
        change.After?.Deserialize(GovernanceJson.Default.NamedModel) is not { } model ? [$"The created model {name} is removed."] :
        [
            $"The model {name} is {(change.Before is null ? "created" : "replaced")}, with the weights of {model.Expert}.",
            model.System is null ? "It has no system prompt." : $"Its system prompt is: {model.System}",
            .. (model.Parameters ?? []).Select(one => $"Its parameter {one.Name} is {JsonElement.Parse(one.Value)}."),
            .. (model.Messages ?? []).Select(one => $"Its conversations begin with this message of the {one.Role}: {one.Content}"),
            .. (model.Adapters ?? []).Select(one => $"It has the adapter {one.Path}, whose SHA-256 begins with {Short(one.Sha256 ?? "")}."),
            .. model.Template is null ? [] : (string[])[$"Its chat template is: {model.Template}"],
            .. model.License is null ? [] : (string[])[$"Its licence is: {model.License}"],
        ];

    /// <summary>Of what comes or goes as one thing, or is a list that counts as a whole.</summary>
    private static string? Whole(string[] path, FieldChange change) => (path, change.After ?? change.Before) switch
    {
        (["models", .. var id, "machines"], _) => Setting($"The choice of machines for {Join(id)}", change),
        (["ensembles", .. var name, "voters"], _) => Setting($"The choice of voters for {Join(name)}", change),
        (_, not { ValueKind: JsonValueKind.Object }) => null,
        (["routing", "experts", "admitted", _, ..], { } spec) when spec.TryGetProperty("model_path", out var file) => Either(change,
            $"The model {Join(path[3..])} is added from {file}{Details(spec, "id", "model_path")}.",
            $"The model {Join(path[3..])}, from {file}, is no longer admitted."),
        (["members", _, ..], { } member) => Either(change,
            $"{Join(path[1..])} becomes a member{Details(member, "name")}.", $"{Join(path[1..])} is no longer a member."),
        (["nodes" or "fleets", _, ..], { } node) =>
            $"The {path[0][..^1]} {Join(path[1..])} is {Either(change, $"admitted{Details(node, "name")}", "removed")}.",
        (["labels", "promotions", var purpose, var hash], { } value) => Either(change,
            $"The text {Short(hash)} is trusted for {purpose} until {Time(value.GetProperty("until"))}.",
            $"The text {Short(hash)} is no longer trusted for {purpose}."),
        _ => null,
    };

    private static string? Single(string[] path, FieldChange change) => path switch
    {
        ["routing", "experts", "examples", .. var rest] when Array.IndexOf(rest, "questions") is > 0 and var at => at == rest.Length - 1
            ? Setting($"The list of example questions of {Join(rest[..at])}", change)
            : $"The model {Join(rest[..at])} {Either(change, "gets", "loses")} the example question \"{Join(rest[(at + 1)..])}\".",
        // An empty list that comes or goes with its section.
        _ when change.Parts() is [] && (change.Before is null || change.After is null) => null,
        ["routing", "experts", "quarantined", .. var id] =>
            $"The model {Join(id)} {Either(change, "is quarantined and stops answering", "leaves quarantine and answers again")}.",
        ["routing", "experts", "removed", .. var id] => $"The model {Join(id)} {Either(change, "is removed", "is no longer removed")}.",
        ["routing", "experts", "replicas", .. var id, "count"] => Setting($"The number of replicas of {Join(id)}", change),
        ["routing", "experts", "admitted", .. var id, var field] => Setting($"The {Words(field)} of {Join(id)}", change),
        ["routing", "ensemble", var name] => Setting($"The setting \"{EnsembleSetting.Find(name)?.Label ?? name}\"", change),
        ["routing", "gate"] => Setting("The gate file", change),
        ["routing", "learning", "pool"] => Setting("The shared model", change),
        ["routing", "learning", "ignored"] => $"Feedback is ignored {Periods(change.After)}. Before: {Periods(change.Before)}.",
        ["routing", "learning", "expelled", .. var member] =>
            $"{Join(member)} is {Either(change, "expelled from", "readmitted to")} the shared model.",
        ["security", "revoked_keys", .. var key] => $"The API key {Join(key)} {Either(change, "is revoked", "works again")}.",
        ["security", "rate_limits", .. var key, "per_minute"] => Setting($"The rate limit of the API key {Join(key)}", change, " a minute"),
        ["security", "rate_limit"] => Setting("The rate limit of every caller", change, " a minute"),
        ["members", .. var name, "roles", var role] => $"{Join(name)} {Either(change, "gets", "loses")} the role {role}.",
        ["members", .. var name, "key"] => $"The key of {Join(name)} is replaced by {change.After}.",
        ["fleets", .. var rest] when Array.IndexOf(rest, "keys") is > 0 and var at =>
            $"The fleet {Join(rest[..at])} {Either(change, "gets", "loses")} the key {Join(rest[(at + 1)..])}.",
        ["labels", "promotions", var purpose, var hash, "until"] =>
            $"The text {Short(hash)} is trusted for {purpose} until {Time(change.After)}, instead of {Time(change.Before)}.",
        ["shared_memories", var hash] => $"The memory {Short(hash)} is {Either(change, "shared with everybody", "no longer shared")}.",
        ["grants", var server, .. var user] =>
            $"The MCP server {server.Split('@')[0]} is {Either(change, "granted to", "taken from")} {GrantChanges.InWords(Join(user))}.",
        ["voters", .. var id] => $"The model {Join(id)} {Either(change, "becomes", "is no longer")} one of the chosen voters of mesh.",
        ["models", .. var id, "keep_alive_seconds"] =>
            Setting($"The keep-alive of {Join(id)}", change, " seconds").Replace("-1 seconds", "no limit"),
        ["models", .. var id, var field] => Setting($"The {Words(field)} of {Join(id)}", change),
        ["alone"] => change.After is null or { ValueKind: JsonValueKind.Null } ? "The vote on answering alone no longer holds."
            : $"Own machines {(change.After.Value.GetBoolean() ? "may" : "may not")} answer alone while they cannot reach the home.",
        ["policy", var rule] => Setting($"The policy's rule \"{Words(rule)}\"", change),
        ["routing", .. var rest] => Setting($"The {Words(string.Join(' ', rest))}", change),
        _ => Setting($"The setting \"{Words(string.Join(' ', path))}\"", change),
    };

    private static string Either(FieldChange change, string came, string went) => change.After is null ? went : came;

    private static string Setting(string subject, FieldChange change, string unit = "") => (change.Before, change.After) switch
    {
        (null, var after) => $"{subject} is set to {Text(after)}{unit}.",
        (var before, null) => $"{subject} goes back from {Text(before)}{unit} to the default.",
        var (before, after) => $"{subject} changes from {Text(before)}{unit} to {Text(after)}{unit}.",
    };

    private static string Details(JsonElement thing, params string[] said) => string.Concat(thing.EnumerateObject()
        .Where(field => !said.Contains(field.Name)).Select(field => $"; {Words(field.Name)}: {Text(field.Value)}"));

    private static string Text(JsonElement? value) => value switch
    {
        { ValueKind: JsonValueKind.True } => "yes",
        { ValueKind: JsonValueKind.False } => "no",
        { ValueKind: JsonValueKind.Array } all => string.Join(", ", all.EnumerateArray().Select(one => Text(one)).DefaultIfEmpty("none")),
        { ValueKind: JsonValueKind.Object } thing => $"({Details(thing).TrimStart(';', ' ')})",
        _ => $"{value}",
    };

    private static string Periods(JsonElement? periods) => periods is not { } list ? "at no time"
        : string.Join(" and ", list.EnumerateArray().Select(p => $"{Time(p.GetProperty("from"))} to {Time(p.GetProperty("until"))}"));

    /// <summary>A promotion may end after the year 9999.</summary>
    private static string Time(JsonElement? seconds) => $"{DateTimeOffset.FromUnixTimeSeconds(
        Math.Min(seconds!.Value.GetInt64(), DateTimeOffset.MaxValue.ToUnixTimeSeconds())):u}"[..^4] + " UTC";

    private static string Join(string[] parts) => string.Join('.', parts);

    private static string Words(string name) => name.Replace('_', ' ');
}
