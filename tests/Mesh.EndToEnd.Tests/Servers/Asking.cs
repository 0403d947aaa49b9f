using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Mesh.EndToEnd.Tests.Servers;

/// <summary>Requests that suit both the mesh and a server. No reply may hold the servers' key.</summary>
internal static class Asking
{
    public const string ChatPath = "/v1/chat/completions", Question = "Name the capital of Italy.";
    public const int MaxTokens = 8;

    /// <summary>A greedy request.</summary>
    /// <param name="fields">They are added, or replace the usual ones.</param>
    public static JsonNode Chat(string model, object? fields = null, object? content = null)
    {
        var request = JsonSerializer.SerializeToNode(
            new { model, messages = new[] { new { role = "user", content = content ?? Question } }, temperature = 0, max_tokens = MaxTokens })!;
        foreach (var (name, value) in JsonSerializer.SerializeToNode(fields)?.AsObject() ?? [])
            request[name] = value?.DeepClone();
        return request;
    }

    /// <param name="body">Null sends a GET.</param>
    public static async Task<(int Status, string Text)> TryAsync(this HttpClient client, string path, object? body = null)
    {
        using var response = await (body is null ? client.GetAsync(path) : client.PostAsJsonAsync(path, body));
        var text = await response.Content.ReadAsStringAsync();
        Assert.DoesNotContain(MeshWithServers.Key, $"{response.Headers}{text}");
        return ((int)response.StatusCode, text);
    }

    public static async Task<string> TextAsync(this HttpClient client, string path, object? body = null)
    {
        var (status, text) = await client.TryAsync(path, body);
        Assert.True(status < 300, $"{client.BaseAddress} answered {path} with {status}: {text}");
        return text;
    }

    public static async Task<JsonNode> JsonAsync(this HttpClient client, string path, object? body = null) => JsonNode.Parse(await client.TextAsync(path, body))!;

    public static async Task<JsonNode> MessageAsync(this HttpClient client, JsonNode chat) => (await client.JsonAsync(ChatPath, chat))["choices"]![0]!["message"]!;

    /// <summary>Of server-sent events or of JSON lines.</summary>
    public static IEnumerable<JsonNode> EventsOf(IEnumerable<string> lines) =>
        lines.Select(line => line.StartsWith("data: ", StringComparison.Ordinal) ? line["data: ".Length..] : line).Where(line => line.StartsWith('{'))
            .Select(line => JsonNode.Parse(line)!);

    public static IEnumerable<JsonNode> Items(this JsonNode? array) => array?.AsArray().OfType<JsonNode>() ?? [];
}
