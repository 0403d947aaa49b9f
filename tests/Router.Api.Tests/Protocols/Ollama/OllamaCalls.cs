using System.Text;
using System.Text.Json;

namespace Router.Api.Tests.Protocols.Ollama;

/// <summary>Requests as <c>curl -d</c> sends them, in JSON with single quotes.</summary>
internal static class OllamaCalls
{
    public static Task<HttpResponseMessage> CurlAsync(this HttpClient client, string route, string json) =>
        client.PostAsync($"/api/{route}", new StringContent(json.Replace('\'', '"'), Encoding.UTF8, "application/x-www-form-urlencoded"));

    public static async Task<JsonElement[]> LinesAsync(this HttpClient client, string route, string json)
    {
        using var response = await client.CurlAsync(route, json);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return [.. text.TrimEnd('\n').Split('\n').Select(line => JsonElement.Parse(line))];
    }

    public static async Task<JsonElement> OneAsync(this HttpClient client, string route, string json) => Assert.Single(await client.LinesAsync(route, json));

    public static async Task<string[]> NamesAsync(this HttpClient client, string route) =>
        [.. JsonElement.Parse(await client.GetStringAsync($"/api/{route}")).GetProperty("models").EnumerateArray().Select(model => model.Text("name"))];

    /// <summary>The message of a refusal, its status and form checked.</summary>
    public static async Task<string> RefusalAsync(this Task<HttpResponseMessage> sending, int status)
    {
        using var response = await sending;
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(status == (int)response.StatusCode, $"{(int)response.StatusCode}: {text}");
        return Assert.Single(JsonElement.Parse(text).EnumerateObject(), field => field.Name == "error").Value.GetString()!;
    }

    /// <summary>The value at a path such as <c>message/content</c>; empty where there is none.</summary>
    public static string Text(this JsonElement element, string path) =>
        path.Split('/').All(name => element.TryGetProperty(name, out element)) ? element.ToString() : "";
}
