using System.Text.Json.Nodes;

namespace Mesh.EndToEnd.Tests.OldData;

/// <summary>Compares what an earlier release answered with today's answers.</summary>
internal static class ReleasedAnswers
{
    /// <param name="lines">One JSON value on each.</param>
    public static JsonArray ArrayOf(string lines) => [.. lines.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line))];

    /// <summary>Today's answer has all that the release's had. It may have more fields.</summary>
    public static void Holds(JsonNode? released, JsonNode? today, string where)
    {
        if (released is JsonObject fields && today is JsonObject)
            foreach (var (name, value) in fields)
                Holds(value, today[name], $"{where}.{name}");
        else if (released is JsonArray items && today is JsonArray others && items.Count == others.Count)
            foreach (var (index, item) in items.Index())
                Holds(item, others[index], $"{where}[{index}]");
        else
            Assert.True(JsonNode.DeepEquals(released, today), $"{where} was {released?.ToJsonString()}, and is {today?.ToJsonString()}.");
    }
}
