using System.Net.Http.Json;

namespace Mesh.Aspire.Hosting.Tests;

/// <summary>A question that the bundled model for arithmetic gets right.</summary>
internal static class Question
{
    public const string Text = "What is 17 + 25?", Answer = "17 + 25 = 42";

    public static HttpRequestMessage To(string api, string? key, string model) => new(HttpMethod.Post, $"{api}/chat/completions")
    {
        Headers = { Authorization = key is null ? null : new("Bearer", key) },
        Content = JsonContent.Create(new { model, temperature = 0, messages = new[] { new { role = "user", content = Text } } }),
    };
}
