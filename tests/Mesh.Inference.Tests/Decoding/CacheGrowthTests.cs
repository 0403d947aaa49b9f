using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;
using Mesh.Inference.Loading;
using Mesh.Inference.PromptCache;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>One cache for all sessions, which begins with 2,048 cells and holds only what is under way.</summary>
public sealed class CacheGrowthTests(SharedCacheFixture fixture) : IClassFixture<SharedCacheFixture>
{
    [Fact, Trait("Suite", "Full")]
    public async Task A_cache_that_grows_keeps_what_is_in_it()
    {
        await using var expert = await Session.LoadAsync(TestModels.Arithmetic, ArithmeticFixture.SharedCache);
        var sessions = Enumerable.Range(0, 7).Select(n => (Session: new Session(expert), Prompt: Prompt(n, 400))).ToArray();
        foreach (var (session, prompt) in sessions)
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, prompt)).Status);
        foreach (var (session, prompt) in sessions)
        {
            var reply = await session.StepAsync(prompt.Length, [9]);
            Assert.Equal(StepStatus.Ok, reply.Status);
            Session.AssertNear(fixture.Bare.LogProbabilities([.. prompt, 9])[^1], reply.Distributions[0]);
        }
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Chats_that_take_turns_each_find_what_was_computed_of_theirs()
    {
        await using var expert = await Session.LoadAsync(TestModels.Arithmetic, ArithmeticFixture.SharedCache);
        var chats = Enumerable.Range(0, 3).Select(n => Prompt(n, 200)).ToArray();
        for (var turn = 0; turn < 4; turn++)
            for (var n = 0; n < chats.Length; n++)
            {
                var before = expert.DecodedTokens;
                var session = new Session(expert);
                var reply = await session.StepAsync(0, chats[n]);
                Session.AssertNear(fixture.Bare.LogProbabilities(chats[n])[^1], reply.Distributions[0]);
                session.Release();
                if (turn > 0)
                    Assert.InRange(expert.DecodedTokens - before, 1, 10);
                chats[n] = [.. chats[n], turn, 7, 8];
            }
    }

    /// <summary>A state that cannot be cut, a window that slides, and a plain cache.</summary>
    [SkippableTheory, InlineData("mamba"), InlineData("gemma3"), InlineData("qwen3"), Trait("Suite", "Full")]
    public async Task Every_kind_of_memory_grows_and_is_found_again(string family)
    {
        await using var expert = await Session.LoadAsync(TestModels.Family(family), new() { Threads = 1 });
        var prompts = Enumerable.Range(1, 9).Select(n => Enumerable.Range(0, 120).Select(i => (i * n + n) % 200).ToArray()).ToArray();
        var alone = new List<List<int>>();
        foreach (var prompt in prompts)
        {
            var session = new Session(expert);
            alone.Add(await session.GreedyAsync(prompt, 12));
            session.Release();
        }
        var sessions = prompts.Select(_ => new Session(expert)).ToArray();
        foreach (var (session, prompt) in sessions.Zip(prompts))
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, prompt[..60])).Status);
        var decoded = expert.DecodedTokens;
        foreach (var (session, prompt) in sessions.Zip(prompts))
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(60, prompt[60..])).Status);
        Assert.Equal(decoded + (9 * 60), expert.DecodedTokens);   // nobody had to begin anew
        Array.ForEach(sessions, s => s.Release());
        decoded = expert.DecodedTokens;
        for (var n = 0; n < prompts.Length; n++)
        {
            var again = new Session(expert);
            Assert.Equal(alone[n][6..], await again.GreedyAsync([.. prompts[n], .. alone[n][..6]], 6));
            again.Release();
        }
        Assert.InRange(expert.DecodedTokens - decoded, 1, 9 * 20);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task What_does_not_fit_is_computed_again()
    {
        // Room for two conversations of this length.
        await using var expert = await Session.LoadAsync(TestModels.Arithmetic, new() { Threads = 1, CacheBytes = 2 << 20 });
        for (var n = 0; n < 40; n++)
        {
            var session = new Session(expert);
            var prompt = Prompt(n * 7 % 5, 200 + n);
            Session.AssertNear(fixture.Bare.LogProbabilities(prompt)[^1], (await session.StepAsync(0, prompt)).Distributions[0]);
            session.Release();
        }
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_cache_that_outgrows_what_is_reserved_counts_as_used()
    {
        using var file = new TemporaryFile().Write(new Gguf.GgufBytes(TestModels.Arithmetic).With("llama.context_length", 16_384u));
        await using var expert = await Session.LoadAsync(file.Path, new() { Threads = 1, CacheBytes = 1 << 20 });
        Assert.Equal((2048, expert.Card.MemoryBytes), (expert.Card.ReservedTokens, expert.UsedBytes));
        for (var n = 0; n < 4; n++)
            Assert.Equal(StepStatus.Ok, (await new Session(expert).StepAsync(0, Prompt(n, 550))).Status);
        Assert.InRange(expert.UsedBytes - expert.Card.MemoryBytes, 1, 1024 * expert.Card.BytesPerToken);
    }

    [Fact]
    public void Who_has_ended_leaves_no_cells_to_those_who_work()
    {
        var options = new InferenceOptions { Threads = 1 };
        using var model = LlamaModel.Load(new() { Id = Contracts.Experts.ExpertId.Parse("test"), ModelPath = TestModels.Arithmetic }, options, NullLogger.Instance, null, default);
        using var context = new DecodeContext(model.Weights, model.Spec, model.Plan, options, new(), NullLogger.Instance);
        using var store = new BlockStore(0, context.Memory, TimeProvider.System);
        using var table = new SequenceTable(context, model.Plan.Sequences, 512, 4096, options, store, CheckpointPlaces.Of(model.Weights));
        using var batch = new BatchBuffer(512);
        var (first, second, third) = (SessionId.New(), SessionId.New(), SessionId.New());
        var ended = Begin(first, Prompt(1, 300));
        table.Release(first);
        Assert.Equal(299, context.LastPosition(ended.Id));   // nobody else works
        var working = Begin(second, Prompt(2, 50));
        Assert.Equal((ended, 49), (working, context.LastPosition(working.Id)));   // in the same place
        var again = Begin(third, Prompt(1, 320));
        Assert.Equal((300, 299), (again.Length, context.LastPosition(again.Id)));
        table.Release(third);
        Assert.Equal((-1, 49), (context.LastPosition(again.Id), context.LastPosition(working.Id)));

        Sequence Begin(SessionId session, int[] prompt)
        {
            var request = new StepRequest { Session = session };
            request.Append(prompt);
            var sequence = table.Allocate(request)!;
            if (sequence.Length > 0)
                return sequence;
            batch.Clear();
            for (var i = 0; i < prompt.Length; i++)
            {
                batch.Add(prompt[i], i, sequence.Number, output: i == prompt.Length - 1);
                sequence.Append(prompt[i]);
            }
            Assert.Equal(Mesh.Inference.Native.DecodeResult.Ok, context.Decode(batch, 1, sequence.Id));
            return sequence;
        }
    }

    private static int[] Prompt(int seed, int length)
    {
        var random = new Random(seed);
        return [seed, .. Enumerable.Range(0, 600).Select(_ => random.Next(4096)).Take(length - 1)];
    }
}
