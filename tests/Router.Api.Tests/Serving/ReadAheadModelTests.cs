using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Serving;

/// <summary>Tiny models with the layers and templates of real families.</summary>
[Trait("Suite", "Full")]
public sealed class ReadAheadModelTests
{
    private static readonly string Notes = $"File: notes.txt\n```\n{string.Join(' ', Enumerable.Range(1000, 300))}\n```\n\n";

    [SkippableTheory, InlineData("qwen3", 1), InlineData("gemma3", 1), InlineData("gemma4", 1), InlineData("gpt-oss", 1), InlineData("qwen35", 1)]
    [InlineData("lfm2", 1), InlineData("granitehybrid", 1), InlineData("qwen3", 2), InlineData("qwen35", 2), InlineData("qwen35", 1, "pepper")]
    public async Task The_question_finds_the_attachment_and_then_the_history_in_the_cache(string family, int count, string? salt = null)
    {
        var workers = new ScriptedWorkers();
        await using LlamaExpert first = await LoadAsync(1), second = await LoadAsync(2);
        foreach (var expert in new[] { first, second }.Take(count))
            workers.Put(expert);
        await using var router = await RouterHost.StartToysAsync(workers);

        await AssertFoundAsync([], Notes);
        await AssertFoundAsync([new { role = "user", content = Notes + "What is this?" }, new { role = "assistant", content = Notes[..300].Trim() }], "");

        async Task AssertFoundAsync(object[] history, string attached)
        {
            object[] unasked = [.. history, new { role = "user", content = attached }];
            var read = await AskAsync(unasked, readsAhead: true);
            Assert.Equal(0, read.Written);
            object[] question = [.. history, new { role = "user", content = attached + "What is this?" }];
            var (before, after) = (await TokensAsync(unasked), await TokensAsync(question));
            var known = before.AsSpan().CommonPrefixLength(after);
            Assert.InRange(known, read.Prompt - 40, read.Prompt);
            Assert.InRange((await AskAsync(question, readsAhead: false)).Cached, known - 4, known);
        }

        async Task<int[]> TokensAsync(object[] messages) =>
            (await router.AskAsync("/v1/tokenize", new { messages, add_generation_prompt = true })).GetProperty("tokens").Deserialize<int[]>()!;

        async Task<(int Prompt, int Cached, int Written)> AskAsync(object[] messages, bool readsAhead)
        {
            var request = new { messages, max_tokens = 1, cache_salt = salt, mesh = new { read_ahead = readsAhead } };
            var usage = (await router.AskAsync("/v1/chat/completions", request)).GetProperty("usage");
            return (usage.GetProperty("prompt_tokens").GetInt32(), usage.GetProperty("prompt_tokens_details").GetProperty("cached_tokens").GetInt32(),
                usage.GetProperty("completion_tokens").GetInt32());
        }

        Task<LlamaExpert> LoadAsync(int seed) => LlamaExpert.LoadAsync(
            new() { Id = ExpertId.Parse($"tiny-{seed}"), ModelPath = TodayModels.Path(family), Threads = 1 }, new(), NullLogger.Instance);
    }
}
