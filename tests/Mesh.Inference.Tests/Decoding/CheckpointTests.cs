using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;
using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Native;
using Mesh.Inference.PromptCache;
using Mesh.Testing;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>What going back costs in models with recurrent or sliding layers. A message here ends with two tokens, and an answer opens with four.</summary>
public sealed class CheckpointTests
{
    private static readonly InferenceOptions Options = new() { Threads = 1 };

    [Fact]
    public void A_prompt_gets_checkpoints_after_its_system_prompt_before_its_last_and_near_its_end()
    {
        int[] prompt = [.. Message(100), .. Message(200), .. Message(300), .. Message(400), .. Message(1000), 1, 1, 1];
        Assert.Equal([100, 1000, 1487, 1999], Places(prompt, from: 0, common: 0));
        Assert.Equal([97, 300, 1000, 1487, 1999], Places(prompt, from: 0, common: 0, hasPreamble: true));
        Assert.Equal([100, 1000, 1699, 1999], Places(prompt, from: 1500, common: 1700));
        Assert.Equal([100, 113], Places([.. Message(100), .. Enumerable.Repeat(1, 17)], from: 0, common: 0));
        Assert.Equal([], Places(Message(19), from: 0, common: 0));
        Assert.Equal([1000, 10_000, 19_000, 19_484, 19_996], Places([.. Enumerable.Repeat(Message(1000), 20).SelectMany(tokens => tokens)], from: 0, common: 0));

        static int[] Message(int tokens) => [.. Enumerable.Repeat(1, tokens - 2), 0, 1];

        static List<int> Places(int[] prompt, int from, int common, bool hasPreamble = false)
        {
            var places = new List<int>();
            new CheckpointPlaces(token => token == 0, hasPreamble).Find(prompt, from, common, places);
            return places;
        }
    }

    [Theory]
    [InlineData(false, 0, false, 0, 3, true), InlineData(true, 0, false, 999, 999, false), InlineData(true, 0, false, 999, 1000, true), InlineData(true, 0, false, 999, 0, true)]
    [InlineData(false, 128, false, 500, 627, true), InlineData(false, 128, false, 500, 626, false), InlineData(false, 128, false, 0, 3, true)]
    [InlineData(false, 128, true, 896, 897, true), InlineData(false, 128, true, 896, 895, false)]
    public void A_cut_needs_the_whole_window_before_it(bool isRecurrent, int window, bool isChunked, int first, int length, bool isPossible) =>
        Assert.Equal(isPossible, new MemoryKind(isRecurrent, window, isChunked).CanCut(first, held: 1000, length));

    [SkippableTheory, InlineData("qwen35"), InlineData("gpt-oss"), Trait("Suite", "Full")]
    public async Task A_next_turn_a_retry_an_edit_and_a_shared_system_prompt_read_only_what_is_new(string family)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        await using var expert = await Session.LoadAsync(TodayModels.Path(family), Options);
        var random = new Random(1);
        int[] system = SystemPrompt(family, fresh, random), opening = fresh.Letters[..4], first = [.. system, .. fresh.Message(random, 300)];
        Assert.Equal(1004, await AskAsync(expert, fresh, [.. first, .. opening], answer: 700));
        Assert.InRange(await AskAsync(expert, fresh, [.. first, .. opening], answer: 1200), 1, 4);
        Assert.Equal(4, await AskAsync(expert, fresh, [.. first, .. opening], answer: 1200));

        // The history has the answer without its opening.
        int[] history = [.. first, fresh.Letters[9], .. fresh.Message(random, 99)];
        Assert.Equal(100 + 60 + 4, await AskAsync(expert, fresh, [.. history, .. fresh.Message(random, 60), .. opening], answer: 700));
        Assert.Equal(400, await AskAsync(expert, fresh, [fresh.Letters[25], .. fresh.Message(random, 399)]));
        Assert.Equal(40 + 4, await AskAsync(expert, fresh, [.. history, .. fresh.Message(random, 40), .. opening], answer: 700));
        Assert.Equal(30 + 4, await AskAsync(expert, fresh, [.. system, .. fresh.Message(random, 30), .. opening]));
    }

    [SkippableTheory, InlineData("qwen35"), InlineData("gpt-oss"), Trait("Suite", "Full")]
    public async Task A_shared_system_prompt_outlives_the_expert(string family)
    {
        using var folder = new TemporaryFolder();
        using var fresh = new FreshReader(TodayModels.Path(family));
        var (random, options) = (new Random(2), Options with { PromptCacheFolder = folder.Path });
        int[] system = [.. SystemPrompt(family, fresh, random), fresh.Letters[1]];
        await using (var expert = await Session.LoadAsync(TodayModels.Path(family), options))
            for (var n = 0; n < 3; n++)
                await AskAsync(expert, fresh, [.. system, fresh.Letters[n], .. fresh.Message(random, 799)]);
        await using (var expert = await Session.LoadAsync(TodayModels.Path(family), options))
            for (var n = 3; n < 5; n++)
                Assert.InRange(await AskAsync(expert, fresh, [.. system, fresh.Letters[n], .. fresh.Message(random, 799)]), 800, 801);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Checkpoints_count_as_used_memory_and_are_bounded()
    {
        using var fresh = new FreshReader(TodayModels.Path("qwen35"));
        await using var expert = await Session.LoadAsync(TodayModels.Path("qwen35"), Options with { CacheBytes = 0 });
        var (random, state, text) = (new Random(3), expert.Model.Plan.StateBytes, Array.Empty<int>());
        for (var turn = 1; turn <= 20; turn++)
        {
            await AskAsync(expert, fresh, text = [.. text, .. fresh.Message(random, 30)]);
            Assert.InRange(expert.UsedBytes - expert.Card.MemoryBytes, Math.Min(turn, 7) * state, 8 * (state * 65 / 64 + 2048 * sizeof(int)));
        }
    }

    /// <summary>Each session's continuation moves its window on, and the others' decodes look for cells meanwhile.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task Rejected_drafts_of_several_sessions_never_cost_their_windows()
    {
        using var fresh = new FreshReader(TodayModels.Path("gpt-oss"));
        await using var expert = await Session.LoadAsync(TodayModels.Path("gpt-oss"), Options);
        var random = new Random(4);
        var chats = Enumerable.Range(0, 4).Select(n => (Session: new Session(expert), Text: fresh.Message(random, 200 + 50 * n).ToList())).ToArray();
        foreach (var (session, text) in chats)
            await session.StepAsync(0, [.. text]);
        for (var round = 0; round < 400; round++)
        {
            var (session, text) = chats[random.Next(chats.Length)];
            var tokens = random.GetItems(fresh.Letters, 1 + StepLimits.Drafts);
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(text.Count, tokens, StepLimits.Drafts, continuation: 4)).Status);
            text.AddRange(tokens[..random.Next(1, tokens.Length)]);
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_longest_context_fits_after_many_sessions_without_room_for_a_copy_of_the_cache()
    {
        var path = TodayModels.Path("gemma3");
        using var fresh = new FreshReader(path);
        long budget;
        await using (var unlimited = await Session.LoadAsync(path, Options))
            budget = unlimited.Model.Plan.BytesWith(8192, 4) + (64 << 10);
        await using var expert = await Session.LoadAsync(path, Options with { MemoryBudget = budget, MaxContext = 8192 });
        var random = new Random(5);
        var sessions = Enumerable.Range(0, 5).Select(_ => new Session(expert)).ToArray();
        foreach (var session in sessions)
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, fresh.Message(random, 30))).Status);
        Array.ForEach(sessions, session => session.Release());

        await AskAsync(expert, fresh, fresh.Message(random, 4500), answer: 8192 - 4500);
        Assert.InRange(expert.UsedBytes, expert.Card.MemoryBytes, budget);
    }

    [SkippableTheory, InlineData(false), InlineData(true)]
    public void A_cache_that_is_in_the_way_begins_again_unless_a_step_is_under_way(bool isBusy)
    {
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TodayModels.Path("gemma3") };
        var options = Options with { MaxContext = 8192, MemoryBudget = ModelPlan.Make(spec, Options).BytesWith(8192, 4) + (64 << 10) };
        using var model = LlamaModel.Load(spec, options, NullLogger.Instance, null, default);
        using var context = new DecodeContext(model.Weights, model.Spec, model.Plan, options, new(), NullLogger.Instance);
        using var store = new BlockStore(0, context.Memory, TimeProvider.System);
        using var table = new SequenceTable(context, model.Plan.Sequences, 8192, 16, options, store, CheckpointPlaces.Of(model.Weights));
        var sequences = Enumerable.Range(0, 5).Select(_ => Begin(10)).ToArray();
        var grown = context.Sequences;
        sequences[^1].IsBusy = isBusy;
        Array.ForEach(sequences, sequence => table.Release(sequence.Session));

        Begin(8000);

        Assert.Equal(isBusy ? grown : model.Plan.FirstSequences, context.Sequences);
        Assert.NotEqual(grown, model.Plan.FirstSequences);

        Sequence Begin(int tokens)
        {
            var request = new StepRequest { Session = SessionId.New() };
            request.Append(new int[tokens]);
            Assert.True(table.Prepare(new() { Request = request }));
            return table.Allocate(request)!;
        }
    }

    private static int[] SystemPrompt(string family, FreshReader fresh, Random random) =>
        family == "gpt-oss" ? [.. fresh.Message(random, 100), .. fresh.Message(random, 600)] : fresh.Message(random, 700);

    /// <param name="answer">Tokens that the session adds before it ends.</param>
    /// <returns>The tokens of the prompt that were decoded.</returns>
    private static async Task<long> AskAsync(LlamaExpert expert, FreshReader fresh, int[] prompt, int answer = 0)
    {
        var (session, before) = (new Session(expert), expert.DecodedTokens);
        var reply = await session.StepAsync(0, prompt);
        var decoded = expert.DecodedTokens - before;
        Session.AssertNear(fresh.LastRows(prompt)[0], reply.Distributions[0]);
        Assert.Equal(prompt.Length - decoded, reply.Cached);
        if (answer > 0)
        {
            var tokens = fresh.Message(new(answer), answer);
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(prompt.Length, tokens)).Status);
            Assert.Equal(decoded + answer, expert.DecodedTokens - before);
        }
        session.Release();
        return decoded;
    }
}
