using System.Text.Json;
using Dapr.Sidecar.Errors;

namespace Dapr.Sidecar.PubSub;

/// <summary>What an app asked for in its answer to GET /dapr/subscribe.</summary>
internal sealed record Subscription(string PubSub, string Topic, string Route, IReadOnlyDictionary<string, string> Metadata, string DeadLetterTopic)
{
    /// <summary>The app wants the bytes as published, wrapped in an event of their own.</summary>
    public bool IsRaw => Metadata.GetValueOrDefault("rawPayload") is { } raw && raw.Equals("true", StringComparison.OrdinalIgnoreCase);

    /// <param name="refused">Gets the topic of each subscription that is left out, and the feature that it needs.</param>
    public static IReadOnlyList<Subscription> Parse(JsonElement root, Action<string, string> refused) => root.ValueKind == JsonValueKind.Array
        ? [.. root.EnumerateArray().Select(item => ParseOne(item, refused)).OfType<Subscription>()]
        : [];

    private static Subscription? ParseOne(JsonElement item, Action<string, string> refused)
    {
        if (Json.Text(item, "pubsubname") is not { Length: > 0 } pubSub && (pubSub = Json.Text(item, "pubsubName")) is not { Length: > 0 })
            return null;
        if (Json.Text(item, "topic") is not { Length: > 0 } topic)
            return null;
        Json.TryGet(item, "routes", out var routes);
        if (MissingFeature(item, routes) is { } feature)
        {
            refused(topic, feature);
            return null;
        }
        if (Json.Text(routes, "default") is not { Length: > 0 } route && (route = Json.Text(item, "route")) is not { Length: > 0 })
            return null;
        var metadata = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        if (Json.TryGet(item, "metadata", out var map) && map.ValueKind == JsonValueKind.Object)
            foreach (var property in map.EnumerateObject())
                metadata[property.Name] = property.Value.ToString();
        return new(pubSub, topic, route, metadata, Json.Text(item, "deadLetterTopic") ?? "");
    }

    private static string? MissingFeature(JsonElement item, JsonElement routes) =>
        Json.TryGet(routes, "rules", out var rules) && rules.ValueKind == JsonValueKind.Array && rules.GetArrayLength() > 0 ? "routing rules"
        : Json.TryGet(item, "bulkSubscribe", out var bulk) && Json.TryGet(bulk, "enabled", out var enabled) && enabled.ValueKind == JsonValueKind.True ? "bulk delivery"
        : null;
}
