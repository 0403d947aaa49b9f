using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Sampling;
using Mesh.Testing.Models;

namespace Router.Api.Tests.Serving;

public sealed class SamplingDefaultsTests
{
    private const string Messages = """ "messages": [{"role": "user", "content": "Hi"}] """;

    private static readonly ModelSampling Advised = new() { Temperature = 0.6f, TopK = 20, TopP = 0.95f, MinP = 0.01f, RepetitionPenalty = 1.1f, Suppressed = [7] };

    [Theory]
    [InlineData("/v1/chat/completions", Messages), InlineData("/v1/completions", """ "prompt": "Hi" """), InlineData("/v1/responses", """ "input": "Hi" """)]
    [InlineData("/v1/messages", """ "max_tokens": 9, """ + Messages), InlineData("/completion", """ "prompt": "Hi" """)]
    [InlineData("/api/chat", Messages), InlineData("/api/generate", """ "prompt": "Hi" """)]
    public async Task A_file_gives_the_values_that_a_request_leaves_out(string path, string input)
    {
        await using var router = await StartAsync(("alpha", Advised));
        var own = """ "temperature": 1, "top_p": 1, "top_k": 0, "min_p": 0, "repeat_penalty": 1, "repeat_last_n": 5 """;

        Assert.Equal((0.6f, 20, 0.95f, 0.01f, 1.1f, 64), Values(await AskAsync(router, path, $$"""{"model": "alpha", {{input}}}""")));
        Assert.Equal(
            (1f, 0, 1f, 0f, 1f, 5),
            Values(await AskAsync(router, path, $$"""{"model": "alpha", {{input}}, {{(path.StartsWith("/api", StringComparison.Ordinal) ? $"\"options\": {{{own}}}" : own)}}}""")));
    }

    [Fact]
    public async Task No_bias_brings_a_suppressed_token_back()
    {
        await using var router = await StartAsync(("alpha", Advised));
        var sampling = await AskAsync(router, "/v1/completions", """{"model": "alpha", "prompt": "Hi", "logit_bias": {"7": 100, "8": 1}}""");
        Assert.Equal(new Dictionary<int, float> { [7] = float.NegativeInfinity, [8] = 1 }, sampling.LogitBias);
    }

    [Fact]
    public async Task An_ensemble_has_the_defaults_of_its_first_expert_and_a_joined_machine_has_no_say()
    {
        var experts = WorkersOf(("aaa", new() { TopK = 3, Suppressed = [9] }), ("alpha", new() { TopK = 4 }), ("beta", Advised));
        experts.Join(new JoinedReplica("aaa"));
        await using var router = await RouterHost.StartAsync(experts);

        var sampling = await AskAsync(router, "/v1/completions", """{"model": "mesh", "prompt": "Hi"}""");

        Assert.Equal((1f, 4, 1f, 0.05f, 1f, null), Values(sampling));
        Assert.Equal([7], sampling.LogitBias!.Keys);
        Assert.Equal(3, (await AskAsync(router, "/v1/completions", """{"model": "aaa", "prompt": "Hi"}""")).TopK);
    }

    [Fact]
    public async Task Props_and_show_tell_the_defaults()
    {
        await using var router = await StartAsync(("alpha", new() { Temperature = 0.6f, TopK = 20 }));
        var told = (await router.Client.GetFromJsonAsync<JsonElement>("/props?model=alpha")).GetProperty("default_generation_settings").GetProperty("params");
        Assert.Equal((0.6, 20, 0.05), (told.GetProperty("temperature").GetDouble(), told.GetProperty("top_k").GetInt32(), told.GetProperty("min_p").GetDouble()));
        Assert.StartsWith($"{"temperature",-31}0.6\n{"top_k",-31}20\n", (await router.AskAsync("/api/show", new { model = "alpha" })).GetProperty("parameters").GetString());
    }

    /// <summary>The two files share a tokenizer in the router, and only one of them suppresses tokens.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_real_file_is_obeyed_and_its_relative_is_not_affected()
    {
        await using var router = await WholeRouter.StartAsync($"{TodayModels.Path("gemma4")};{TodayModels.Path("gemma4-sampling")}");
        Assert.Matches("[a-m]", await CompleteAsync("gemma4", temperature: 0));
        var answer = await CompleteAsync("gemma4-sampling");
        Assert.Matches("^[n-z]{24}$", answer);
        Assert.Equal(answer, await CompleteAsync("gemma4-sampling"));

        async Task<string?> CompleteAsync(string model, double? temperature = null) =>
            (await router.AskAsync("/v1/completions", new { model, temperature, prompt = "hello", max_tokens = 24 })).GetProperty("choices")[0].GetProperty("text").GetString();
    }

    private static Task<RouterHost> StartAsync(params (string Name, ModelSampling Sampling)[] files) => RouterHost.StartAsync(WorkersOf(files));

    private static ScriptedWorkers WorkersOf(params (string Name, ModelSampling Sampling)[] files)
    {
        var experts = new ScriptedWorkers([.. files.Select(file => file.Name)]);
        foreach (var (name, sampling) in files)
            experts.Change(name, card => card with { Sampling = sampling });
        return experts;
    }

    private static async Task<SamplingOptions> AskAsync(RouterHost router, string path, string json)
    {
        using var response = await router.PostAsync(path, json);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return router.Loop.Requests[^1].Sampling;
    }

    private static (float, int, float, float, float, int?) Values(SamplingOptions used) =>
        (used.Temperature, used.TopK, used.TopP, used.MinP, used.RepetitionPenalty, used.PenaltyWindow);
}
