using Mesh.Ensemble;
using Mesh.Inference;
using Mesh.Platform.Keys;
using Mesh.Testing;
using static Router.Api.Tests.Features.Memory.MemoryCalls;

namespace Router.Api.Tests.Features.Memory;

[Trait("Suite", "Full")]
public sealed class PrivateCacheTests
{
    private const string Rules = "Keep the shelf tidy, and water the plants on every day of the week.";
    private static readonly object[] Start = [Turn("system", Rules), Turn("user", "Hello, how are you today?"), Turn("assistant", "Very well, thank you.")];

    [Theory, InlineData(true), InlineData(false)]
    public async Task Another_key_finds_the_system_prompt_in_the_cache_but_not_its_memory(bool isChat)
    {
        using TemporaryKeys bob = new(), ann = new(ApiKeyRole.User);
        File.AppendAllText(bob.File, File.ReadAllText(ann.File));
        await using var router = await StartAsync($"--Mesh:ApiKeysFile={bob.File}");
        await router.As(ann.Key).RememberAsync();
        var first = await SendAsync(ann, Question);
        var start = (await SendAsync(bob, "Zebras?")).Cached;
        // A raw prompt has no system prompt, so there Bob has only what he has sent himself.
        Assert.InRange(start, isChat ? 10 : 0, isChat ? first.Prompt - 20 : 0);
        start = (await SendAsync(bob, "Yaks?")).Cached;

        var guess = await SendAsync(bob, isChat ? $"{Question}\n{Correction}" : Question, Correction, Question);
        Assert.Equal(first.Prompt, guess.Prompt);
        Assert.InRange(guess.Cached, start, start + 2);
        Assert.Equal(first.Prompt - 1, (await SendAsync(ann, Question)).Cached);

        async Task<(int Prompt, int Cached)> SendAsync(TemporaryKeys key, params string[] texts) => isChat
            ? await AskAsync(router.As(key.Key), texts)
            : UsageOf(await router.As(key.Key).CallAsync("/v1/completions",
                new { prompt = texts.Chunk(2).Aggregate(Rules, (prompt, pair) => $"{prompt}\n\n{string.Join('\n', pair)}"), max_tokens = 1 }));
    }

    [Fact]
    public async Task Another_key_does_not_find_an_earlier_answer_that_repeats_a_memory()
    {
        using TemporaryKeys bob = new(), ann = new(ApiKeyRole.User);
        File.AppendAllText(bob.File, File.ReadAllText(ann.File));
        await using var router = await StartAsync($"--Mesh:ApiKeysFile={bob.File}");
        var question = await AskAsync(router.As(bob.Key), Question);
        await router.As(ann.Key).RememberAsync();
        await AskAsync(router.Client, Question);
        await AskAsync(router.Client, Question, Correction, "Sure?");
        Assert.InRange((await AskAsync(router.As(bob.Key), Question, Correction, "Sure?")).Cached, 10, question.Prompt);
    }

    [Fact]
    public async Task Without_keys_the_history_stays_cached_before_at_and_after_a_memory()
    {
        await using var router = await StartAsync();
        var before = await AskAsync(router.Client, "Why?");
        await router.Client.RememberAsync();
        string[] turns = ["Why?", "Because.", Question, Correction, "Sure?", "Yes.", Question];
        Assert.InRange((await AskAsync(router.Client, turns[..3])).Cached, before.Prompt - 1, int.MaxValue);
        var after = await AskAsync(router.Client, turns[..5]);
        Assert.InRange(after.Cached, before.Prompt + 20, int.MaxValue);
        Assert.InRange((await AskAsync(router.Client, turns)).Cached, after.Prompt - 1, int.MaxValue);
    }

    /// <summary>The small cache is one that sessions share, as with larger models.</summary>
    private static Task<RouterHost> StartAsync(params string[] settings) =>
        RouterHost.StartRealAsync(["arithmetic"], new InferenceOptions { CacheBytes = 16 << 20 }, new EnsembleOptions { Gate = GateKind.Uniform }, settings);

    private static async Task<(int Prompt, int Cached)> AskAsync(HttpClient client, params string[] turns) =>
        UsageOf(await client.CallAsync(Chat, new { messages = Start.Concat(turns.Select((text, i) => Turn(i % 2 == 0 ? "user" : "assistant", text))), max_tokens = 1 }));

    private static (int Prompt, int Cached) UsageOf(Answered answer) =>
        ((int)answer.Json["usage"]!["prompt_tokens"]!, (int)answer.Json["usage"]!["prompt_tokens_details"]!["cached_tokens"]!);
}
