using System.Net.Http.Json;
using System.Text.Json;

namespace Mesh.EndToEnd.Tests.OldData;

internal static class Receipts
{
    public const string Question = "What is 17 + 25?", Answer = "17 + 25 = 42";

    /// <summary>Asks for an answer whose receipt must have reached the ledger.</summary>
    /// <returns>The file with the answer.</returns>
    public static async Task<string> RecordedAsync(HttpClient router, string folder, string model = "arithmetic")
    {
        var request = new { model, temperature = 0, messages = new[] { new { role = "user", content = Question } }, mesh = new { receipt = true } };
        using var response = await router.PostAsJsonAsync("/v1/chat/completions", request);
        var answer = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode && JsonElement.Parse(answer).GetProperty("mesh").GetProperty("receipt").TryGetProperty("ledger", out _), answer);
        var file = Path.Combine(folder, $"answer-{Guid.NewGuid():N}.json");
        await File.WriteAllTextAsync(file, answer);
        return file;
    }
}
