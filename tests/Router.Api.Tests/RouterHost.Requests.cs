using System.Net.Http.Json;
using System.Text;
using System.Text.Json;

namespace Router.Api.Tests;

// Requests to the router, and the form that its answers must have.
internal sealed partial class RouterHost
{
    public Task<HttpResponseMessage> PostAsync(string path, string json) =>
        Client.PostAsync(path, new StringContent(json, Encoding.UTF8, "application/json"));

    public async Task<JsonElement> AskAsync(string path, object body)
    {
        using var response = await Client.PostAsJsonAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonDocument.Parse(text).RootElement;
    }

    /// <summary>The body of a request that must succeed, and the fields that its warning names.</summary>
    /// <param name="fields">JSON with single quotes, and without its braces.</param>
    public async Task<(string Body, string Ignored)> SendAsync(string path, string fields)
    {
        using var response = await PostAsync(path, $"{{{fields.Replace('\'', '"')}}}");
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return (text, response.Headers.TryGetValues("x-mesh-warning", out var warning) ? warning.Single()["ignored: ".Length..] : "");
    }

    /// <summary>Every event of a stream as it came, the blank line between them checked; the last is "[DONE]" when it ended well.</summary>
    public async Task<List<string>> StreamAsync(string path, object body)
    {
        using var response = await Client.PostAsJsonAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
        Assert.EndsWith("\n\n", text);
        return [.. text[..^2].Split("\n\n").Select(e =>
        {
            Assert.StartsWith("data: ", e);
            Assert.DoesNotContain('\n', e);
            return e["data: ".Length..];
        })];
    }

    /// <summary>The error object of a refused request, its status checked.</summary>
    public static async Task<JsonElement> ErrorAsync(HttpResponseMessage response, int status)
    {
        using (response)
        {
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(status == (int)response.StatusCode, $"{(int)response.StatusCode}: {text}");
            Assert.Equal("application/json", response.Content.Headers.ContentType?.MediaType);
            var error = JsonDocument.Parse(text).RootElement.GetProperty("error");
            Assert.Equal(["message", "type", "param", "code"], error.EnumerateObject().Select(p => p.Name));
            Assert.NotEmpty(error.GetProperty("message").GetString()!);
            return error;
        }
    }
}
