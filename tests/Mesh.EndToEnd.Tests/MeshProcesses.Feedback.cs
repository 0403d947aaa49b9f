using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Learning.Evaluation;
using Mesh.Testing;

namespace Mesh.EndToEnd.Tests;

public abstract partial class MeshProcesses<TFixture>
{
    [SkippableFact]
    public async Task What_thumbs_taught_outlives_a_killed_router_and_goes_when_they_are_taken_back()
    {
        var before = await WeightAsync();
        try
        {
            foreach (var word in (string[])["river", "house", "stone", "bread", "cloud", "horse"])
                foreach (var (expert, vote) in new[] { ("generalist", "up"), ("lexicon", "down") })
                {
                    using var answer = await Router.PostAsJsonAsync("/v1/chat/completions", RouterClient.Chat($"Define {word}.", expert, maxTokens: 4));
                    var id = (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString();
                    await Eventually.AnswersAsync(async () =>
                    {
                        using var kept = await Router.PostAsJsonAsync("/mesh/feedback", new { completion_id = id, vote });
                        return kept.Headers.GetValues("x-mesh-learned").Single() == "yes";
                    }, "the thumb is learned from", Recovery);
                }
            await KilledAsync("router");
            await RecoveredAsync();
            await Eventually.AnswersAsync(
                async () => (await Router.GetFromJsonAsync("/mesh/learning", LearningJson.Default.LearningStatus))!.Lessons >= 12, "the lessons are read", Recovery);
            Assert.True(await WeightAsync() > before + 0.05);
        }
        finally
        {
            await Eventually.AnswersAsync(async () => (await Router.DeleteAsync("/mesh/learning/feedback")).IsSuccessStatusCode, "the feedback is forgotten", Recovery);
        }
        Assert.Equal(before, await WeightAsync(), 0.02);

        async Task<double> WeightAsync()
        {
            using var answer = await Router.PostAsJsonAsync("/mesh/select", new
            {
                messages = new[] { new { role = "user", content = "Define garden." } },
                mesh = new { experts = (string[])["generalist", "lexicon"], negligible_weight = 0 },
            });
            var experts = (await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("experts").EnumerateArray();
            return experts.Single(e => e.GetProperty("expert").GetString() == "generalist").GetProperty("weight").GetDouble();
        }
    }
}
