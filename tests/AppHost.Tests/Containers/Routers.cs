using System.Net.Http.Json;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;

namespace AppHost.Tests.Containers;

/// <summary>A router in a container, as its clients see it.</summary>
internal static class Routers
{
    /// <param name="address">What the name in <paramref name="url"/> stands for.</param>
    /// <param name="certificate">The one that it shows, PEM.</param>
    public static HttpClient Open(string url, string key, string address, string certificate = "") => new(new SocketsHttpHandler
    {
        UseProxy = false,
        SslOptions = new() { RemoteCertificateValidationCallback = (_, shown, _, _) => (shown as X509Certificate2)?.ExportCertificatePem() == certificate },
    })
    {
        BaseAddress = new UriBuilder(url) { Host = address }.Uri,
        DefaultRequestHeaders = { Authorization = new("Bearer", key), Host = new Uri(url).Authority },
    };

    public static async Task<JsonNode> ReadAsync(this HttpClient router, string path) => JsonNode.Parse(await router.GetStringAsync(path))!;

    public static Task<HttpResponseMessage> AskAsync(this HttpClient router, string model) =>
        router.PostAsJsonAsync("/v1/chat/completions", new { model, temperature = 0, max_tokens = 32, messages = new[] { new { role = "user", content = "What is 17 + 25?" } } });

    public static async Task AssertAddsAsync(this HttpClient router, string model)
    {
        using var answer = await router.AskAsync(model);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(text.Contains("17 + 25 = 42"), text);
    }
}
