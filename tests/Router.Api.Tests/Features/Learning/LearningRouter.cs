using System.Text.Json;
using Mesh.Learning.Evaluation;
using Mesh.Learning.Lessons;
using Mesh.Store;
using Mesh.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Features.Learning;

/// <summary>A router whose four experts are the same toy: the gate cannot tell them apart, so only feedback does.</summary>
internal sealed class LearningRouter(RouterHost host, TemporaryFolder data) : IAsyncDisposable
{
    public const string Sum = "What is 17 + 25?";

    public RouterHost Host => host;
    public HttpClient Client => host.Client;

    public string Data => data.Path;
    public static Task<LearningRouter> StartAsync(Database? store = null, Action<WebApplicationBuilder>? configure = null, params string[] settings)
    {
        var experts = new ScriptedWorkers();
        foreach (var name in (string[])["alpha", "beta", "gamma", "delta"])
            experts.PutToy(name, seed: 1);
        return StartOverAsync(experts, store, configure, settings);
    }

    public static async Task<LearningRouter> StartOverAsync(
        ScriptedWorkers experts, Database? store = null, Action<WebApplicationBuilder>? configure = null, params string[] settings)
    {
        var data = new TemporaryFolder();
        var host = await RouterHost.StartToysAsync(experts, builder =>
        {
            if (store is not null)
                builder.Services.AddSingleton(store);
            configure?.Invoke(builder);
        }, [$"--Mesh:Data={data.Path}", "--Mesh:Learning:RefreshInterval=00:00:00.100", "--Mesh:Ensemble:MinimumDeadline=00:01:00", .. settings]);
        return new(host, data);
    }

    /// <summary>The answer's id, and the experts' weights in its first token, highest first.</summary>
    public async Task<(string Id, (string Expert, double Weight)[] Weights)> AskAsync(
        string question = Sum, string model = "mesh", object? mesh = null, double temperature = 0, int? seed = null)
    {
        var messages = new[] { new { role = "user", content = question } };
        var answer = await host.AskAsync("/v1/chat/completions", new { model, temperature, seed, max_tokens = 2, messages, mesh = mesh ?? new { trace = true } });
        return (answer.GetProperty("id").GetString()!, WeightsOf(answer.GetProperty("choices")[0].GetProperty("mesh").GetProperty("tokens")[0].GetProperty("votes")));
    }

    public async Task<(string Expert, double Weight)[]> SelectAsync(string question = Sum, bool learning = true) => WeightsOf(
        (await host.AskAsync("/mesh/select", new { messages = new[] { new { role = "user", content = question } }, mesh = new { learning } })).GetProperty("experts"));

    public async Task<(string Expert, double Weight)[]> SelectAmongAsync(string[] experts) => WeightsOf(
        (await host.AskAsync("/mesh/select", new { messages = new[] { new { role = "user", content = Sum } }, mesh = new { experts } })).GetProperty("experts"));

    /// <summary>Returns what became of it.</summary>
    public async Task<string> RateAsync(string id, string? vote, string? kind = null)
    {
        using var response = await Client.PostAsJsonAsync("/mesh/feedback", new { completion_id = id, vote, kind });
        Assert.Equal(204, (int)response.StatusCode);
        return response.Headers.GetValues("x-mesh-learned").Single();
    }

    /// <summary>Asks every expert by name, and likes the answers of one.</summary>
    public async Task PreferAsync(string liked, int rounds = 3)
    {
        for (var round = 0; round < rounds; round++)
            foreach (var expert in (string[])["alpha", "beta", "gamma", "delta"])
                Assert.Equal("yes", await RateAsync((await AskAsync($"What is {round} + 25?", expert)).Id, expert == liked ? "up" : "down"));
    }

    public async Task<string[]> StoredLinesAsync() => [.. await host.Database.TextsAsync("SELECT line FROM ratings ORDER BY number")];

    public async Task<LearningStatus> StatusAsync() => (await Client.GetFromJsonAsync("/mesh/learning", LearningJson.Default.LearningStatus))!;

    public async Task<List<Lesson>> ExportAsync(string query = "") =>
        [.. (await Client.GetStringAsync("/mesh/learning/feedback" + query)).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(l => JsonSerializer.Deserialize(l, LearningJson.Default.Lesson)!)];

    public async Task<Forgotten> ForgetAsync(string query = "") => (await Client.DeleteFromJsonAsync("/mesh/learning/feedback" + query, LearningJson.Default.Forgotten))!;

    public async ValueTask DisposeAsync()
    {
        await host.DisposeAsync();
        data.Dispose();
    }

    private static (string, double)[] WeightsOf(JsonElement votes) =>
        [.. votes.EnumerateArray().Select(v => (Expert: v.GetProperty("expert").GetString()!, Weight: v.GetProperty("weight").GetDouble()))
            .OrderByDescending(v => v.Weight).ThenBy(v => v.Expert)];
}
