using Mesh.Contracts.Steps;

namespace Mesh.Inference.Tests.Decoding;

public sealed class LongPromptTests
{
    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_second_turn_of_an_agent_finds_its_long_prompt_after_another_request()
    {
        // No reserved memory is left for finished conversations, as with a model of real size.
        await using var expert = await Session.LoadAsync(TestModels.Family("qwen3"), new() { CacheBytes = 0 });
        int[] prompt = [.. Enumerable.Range(100, 8300)];
        await DecodedAsync(prompt);
        await DecodedAsync([.. Enumerable.Range(20_000, 300)]);
        Assert.Equal(3, await DecodedAsync([.. prompt, 7, 8, 9]));

        async Task<long> DecodedAsync(int[] tokens)
        {
            var (session, before) = (new Session(expert), expert.DecodedTokens);
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, tokens)).Status);
            session.Release();
            return expert.DecodedTokens - before;
        }
    }
}
