using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Governance.Configurations;

namespace Mesh.EndToEnd.Tests.SelfPrompt;

/// <summary>People who ask the mesh short questions, and say what they think of the answers.</summary>
internal sealed class Users(HttpClient router)
{
    private const int MostTokens = 6;   // so few that no canary compares the time of tokens, which a busy machine decides
    private static readonly string[] Questions = ["What is 17 + 25?", "Define river.", "What is 30 - 4?", "What is 12 + 25?", "Tell me of the sea.", "What is 41 + 25?"];
    private int _asked;

    public sealed record Answer(string Completion, string Prompt, string Text, string Arm);

    public Task AskAsync(int questions) => Task.WhenAll(Enumerable.Range(0, questions).Select(_ => AskAsync($"What is {11 + Interlocked.Increment(ref _asked) % 60} + 25?")));

    /// <summary>
    /// One more question to each side of a canary that lacks answers. Both sides get the same ones, so that chance favours neither, and no more than they need: of 100 tokens a side
    /// the time would be compared.
    /// </summary>
    public async Task<IReadOnlyList<Answer>> AskCanaryAsync(MeshConfiguration configuration)
    {
        var answers = new List<Answer>();
        var governance = JsonElement.Parse(await router.GetStringAsync("/mesh/status")).GetProperty("governance");
        if (configuration.Canary is not { } canary || governance.GetProperty("configuration").GetInt64() != configuration.Version
            || !governance.GetProperty("canary").TryGetProperty("report", out var report) || report.ValueKind != JsonValueKind.Object)
            return answers;
        foreach (var side in (string[])["control", "candidate"])
        {
            var answered = report.GetProperty(side).GetProperty("own").GetProperty("count").GetInt32();
            var user = Enumerable.Range(0, 1000).Select(n => $"user-{n}").First(name => canary.Takes(name) == (side == "candidate"));
            if (answered < configuration.Policy.CanarySessions)
                answers.Add(await AskAsync(Questions[answered % Questions.Length], user, temperature: 0));
        }
        return answers;
    }

    public async Task<Answer> AskAsync(string prompt, string? user = null, double temperature = 1)
    {
        var request = new { model = "mesh", user, temperature, max_tokens = MostTokens, mesh = new { trace = true }, messages = new[] { new { role = "user", content = prompt } } };
        using var answer = await router.PostAsJsonAsync("/v1/chat/completions", request);
        var body = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, body);
        var choice = JsonElement.Parse(body).GetProperty("choices")[0];
        return new(
            JsonElement.Parse(body).GetProperty("id").GetString()!, prompt, choice.GetProperty("message").GetProperty("content").GetString() ?? "",
            choice.GetProperty("mesh").TryGetProperty("arm", out var arm) ? arm.GetString() ?? "" : "");
    }

    public async Task VoteAsync(Answer answer, bool isGood, string? comment = null)
    {
        using var kept = await router.PostAsJsonAsync("/mesh/feedback", new { vote = isGood ? "up" : "down", completion_id = answer.Completion, prompt = answer.Prompt, answer = answer.Text, comment });
        Assert.True(kept.IsSuccessStatusCode, await kept.Content.ReadAsStringAsync());
    }
}
