using System.Text;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Inference.Tokenizer;
using Mesh.Testing;

namespace Router.Api.Tests.Cases;

/// <summary>Requests that llama-server answers, each with what is to be expected in words.</summary>
public sealed class LlamaServerCasesTests
{
    private const string OtherModel = "smollm2-135m-instruct-q4_1";

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Every_completion_is_answered_as_expected()
    {
        var file = TestData.Need("cases/llama-server-requests.jsonl");
        await using var mesh = await RouterHost.StartRealAsync(["generalist"]);
        await using var other = await StartOtherAsync();
        var cases = 0;
        foreach (var line in await File.ReadAllLinesAsync(file))
        {
            if (string.IsNullOrWhiteSpace(line))
                continue;
            var given = JsonDocument.Parse(line).RootElement;
            if (!given.GetProperty("path").GetString()!.StartsWith("/v1/", StringComparison.Ordinal))
                continue;
            var isOther = given.GetProperty("body").GetProperty("model").GetString() == OtherModel;
            var router = isOther ? other : mesh;
            cases++;
            using var content = new StringContent(given.GetProperty("body").GetRawText(), Encoding.UTF8, "application/json");
            using var response = await router.Client.PostAsync(given.GetProperty("path").GetString(), content);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, $"{given.GetProperty("name")}: {text}");
            Check(given.GetProperty("body"), given.GetProperty("expect").GetString()!, JsonDocument.Parse(text).RootElement);
        }
        Assert.InRange(cases, 6, int.MaxValue);
    }

    /// <summary>Only its prompts are real.</summary>
    private static async Task<RouterHost> StartOtherAsync()
    {
        var path = TestData.Need(TestData.SmolLm);
        using var tokenizer = ModelTokenizer.Load(path);
        var experts = new ScriptedWorkers { ModelPath = path, Fingerprint = tokenizer.Fingerprint, VocabularySize = tokenizer.VocabularySize };
        experts.Put(OtherModel, ExpertState.Ready);
        return await RouterHost.StartAsync(experts);
    }

    private static void Check(JsonElement body, string expect, JsonElement answer)
    {
        var choice = answer.GetProperty("choices")[0];
        var text = choice.TryGetProperty("message", out var message) ? message.GetProperty("content").GetString() : choice.GetProperty("text").GetString();
        if (body.TryGetProperty("grammar", out _))
            Assert.Contains($" {text},", expect);
        if (expect.Contains("usage.prompt_tokens 32"))
            Assert.Equal(32, answer.GetProperty("usage").GetProperty("prompt_tokens").GetInt32());
        if (body.TryGetProperty("n_predict", out var most))
            Assert.Equal(most.GetInt32(), answer.GetProperty("usage").GetProperty("completion_tokens").GetInt32());
        if (body.TryGetProperty("ignore_eos", out _))
        {
            Assert.Equal(body.GetProperty("max_tokens").GetInt32(), answer.GetProperty("usage").GetProperty("completion_tokens").GetInt32());
            Assert.Equal("length", choice.GetProperty("finish_reason").GetString());
        }
        if (body.TryGetProperty("n_probs", out var listed))
            Assert.Equal(listed.GetInt32(), choice.GetProperty("logprobs").GetProperty("content")[0].GetProperty("top_logprobs").GetArrayLength());
    }
}
