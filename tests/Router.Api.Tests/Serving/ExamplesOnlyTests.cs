using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Testing;

namespace Router.Api.Tests.Serving;

/// <summary>Real experts with examples and no gate file, as in <c>preset:qwen2.5</c>. The router fits the reader's probes itself, which takes minutes.</summary>
[Trait("Suite", "Full")]
public sealed class ExamplesOnlyTests(ExamplesOnlyTests.Ungated mesh) : IClassFixture<ExamplesOnlyTests.Ungated>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(30), Pause = TimeSpan.FromSeconds(15);

    [SkippableFact]
    public async Task The_router_learns_fields_and_then_parts_and_follow_ups()
    {
        var questions = File.ReadLines(Path.Combine(Checkout.Root, "bench", "answers", "practice.jsonl")).Select(line => JsonSerializer.Deserialize<JsonElement>(line))
            .ToLookup(line => line.GetProperty("domain").GetString(), line => line.GetProperty("question").GetString()!);
        foreach (var (expert, domain) in new[] { ("arithmetic", "arithmetic"), ("geography", "geography"), ("elements", "chemistry") })
            await mesh.Router.Directory.SetExamplesAsync(ExpertId.Parse(expert), ExampleQuestions.OrNull([.. questions[domain].Take(10)])!, default);

        await IsAnsweredByAsync("geography arithmetic", "What is the capital of Peru? What is 48 + 37?");
        await IsAnsweredByAsync("geography arithmetic", "What is the capital of Peru, and what is 48 + 37?");
        await IsAnsweredByAsync("geography", "What is the capital of Peru?", "And of Chile?");
        Assert.Equal("base", await mesh.LeadersAsync("How do I boil an egg?"));
    }

    private Task IsAnsweredByAsync(string experts, params string[] messages) =>
        Eventually.HoldsAsync(async () => await mesh.LeadersAsync(messages) == experts, $"'{messages[^1]}' goes to {experts}", Limit, pause: Pause);

    public sealed class Ungated : PresetMesh, IDisposable
    {
        private readonly TemporaryFolder _data = new();

        protected override string ProbeSetting => $"--Mesh:Data={_data.Path}";

        public void Dispose() => _data.Dispose();
    }
}
