using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Loading;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>An attention, a sliding and a hybrid model. Every answer is also compared with that of a model that has no cache.</summary>
[Trait("Suite", "Full")]
public sealed class ReadAheadTests
{
    private static readonly CacheScope Ann = new(1, 0), Bob = new(3, 0);

    [SkippableTheory, InlineData("qwen3", true), InlineData("gemma3", true), InlineData("qwen35", true), InlineData("gemma3", false), InlineData("qwen35", false)]
    public async Task It_gives_way_to_any_question_and_its_own_goes_on_from_what_was_read(string family, bool isOwnFirst)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        await using var expert = await Session.LoadAsync(TodayModels.Path(family), new() { Threads = 1 });
        var file = fresh.Message(new(1), 3000);
        int[] question = [.. file[..^2], .. fresh.Message(new(2), 30)];
        var (step, reply, read) = (new StepRequest(), new StepReply(), 0);
        Task<int>? first = null;
        step.Reset(SessionId.New(), 1, 0);
        step.Append([.. file, .. fresh.Letters[..4]]);
        step.Scope = Ann.Ahead();
        // On the decode thread, so the question is there before the next batch.
        step.OnProgress = report =>
        {
            if ((read = report.Processed) >= 500)
                first ??= isOwnFirst ? CachedAsync(expert, fresh, question, Ann) : CachedAsync(expert, fresh, question[..300], Bob);
        };

        await expert.StepAsync(step, reply, default);
        Assert.Equal(StepStatus.Busy, reply.Status);
        Assert.InRange(read, 500, 2500);
        Assert.Equal(isOwnFirst ? read : 0, await first!);
        if (!isOwnFirst)
            Assert.Equal(read, await CachedAsync(expert, fresh, question, Ann));
    }

    [SkippableTheory, InlineData("qwen3"), InlineData("gemma3")]
    public async Task A_question_that_comes_during_a_batch_keeps_the_batches_before(string family)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        await using var expert = await Session.LoadAsync(TodayModels.Path(family), new() { Threads = 1 });
        var (file, step, begun) = (fresh.Message(new(1), 3000), new StepRequest(), new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously));
        step.Reset(SessionId.New(), 1, 0);
        step.Append(file);
        (step.Scope, step.OnProgress) = (Ann.Ahead(), report => _ = report.Processed >= 500 && begun.TrySetResult(report.Processed));
        var reading = expert.StepAsync(step, new(), default).AsTask();
        var read = await begun.Task.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.InRange(await CachedAsync(expert, fresh, [.. file[..^2], .. fresh.Message(new(2), 30)], Ann), read, file.Length);
        await reading;
    }

    [SkippableFact]
    public async Task It_waits_for_the_end_of_an_answer_and_is_refused_when_another_begins()
    {
        using var fresh = new FreshReader(TodayModels.Path("qwen3"));
        await using var expert = await Session.LoadAsync(TodayModels.Path("qwen3"), new() { Threads = 1 });
        var (answer, file) = (new Session(expert) { Scope = Bob }, fresh.Message(new(1), 40));
        await answer.StepAsync(0, fresh.Message(new(2), 20));
        var refused = new Session(expert) { Scope = Ann.Ahead() }.StepAsync(0, file);
        await CachedAsync(expert, fresh, fresh.Message(new(3), 20), Bob);
        Assert.Equal((StepStatus.Busy, 40), ((await refused).Status, expert.DecodedTokens));

        var waiting = new Session(expert) { Scope = Ann.Ahead() }.StepAsync(0, file);
        answer.Release();
        Assert.Equal(StepStatus.Ok, (await waiting).Status);
    }

    [SkippableTheory, InlineData("qwen3", false), InlineData("qwen35", false), InlineData("qwen3", true), InlineData("qwen35", true)]
    public async Task It_reaches_the_disk_only_with_its_question(string family, bool isAsked)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        using var folder = new TemporaryFolder();
        var options = new InferenceOptions { Threads = 1, PromptCacheFolder = folder.Path };
        var (chat, file) = (fresh.Message(new(1), 600), fresh.Message(new(2), 600));
        int[] question = [.. chat, .. file[..^2], .. fresh.Message(new(3), 30), .. fresh.Letters[..4]];
        await using (var expert = await Session.LoadAsync(TodayModels.Path(family), options))
        {
            await CachedAsync(expert, fresh, chat, Ann);
            await CachedAsync(expert, fresh, [.. chat, .. file, .. fresh.Letters[..4]], Ann.Ahead());
            await CachedAsync(expert, fresh, fresh.Message(new(4), 50), Bob);
            if (isAsked)
                Assert.InRange(await CachedAsync(expert, fresh, question, Ann), 1194, 1198);
        }
        await using var restarted = await Session.LoadAsync(TodayModels.Path(family), options);
        var saved = isAsked ? question.Length : chat.Length;
        Assert.InRange(await CachedAsync(restarted, fresh, question, Ann), saved - 4, saved);
    }

    [SkippableTheory, InlineData("gemma3"), InlineData("qwen35")]
    public async Task A_flood_of_it_costs_conversations_no_cached_token(string family)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        var options = new InferenceOptions { Threads = 1, MaxContext = 2048, MaxSequences = 4, CacheBytes = 1 };
        var plan = ModelPlan.Make(new() { Id = ExpertId.Parse("test"), ModelPath = TodayModels.Path(family) }, options);
        await using var expert = await Session.LoadAsync(
            TodayModels.Path(family), options with { MemoryBudget = plan.BytesWith(4096, 4) + 16 * plan.StateBytes });
        var random = new Random(1);
        int[][] chats = [fresh.Message(random, 600), fresh.Message(random, 600)];
        foreach (var chat in chats)
            await CachedAsync(expert, fresh, chat, Bob);
        for (var i = 0; i < 30; i++)
            await CachedAsync(expert, fresh, [.. fresh.Message(random, 500), .. fresh.Letters[..4]], Ann.Ahead());
        foreach (var chat in chats)
            Assert.Equal(chat.Length, await CachedAsync(expert, fresh, [.. chat, .. fresh.Message(random, 20)], Bob));
    }

    private static async Task<int> CachedAsync(IExpertChannel expert, FreshReader fresh, int[] prompt, CacheScope scope)
    {
        var session = new Session(expert) { Scope = scope };
        var reply = await session.StepAsync(0, prompt);
        session.Release();
        Assert.Equal(StepStatus.Ok, reply.Status);
        Session.AssertNear(fresh.LastRows(prompt)[0], reply.Distributions[0]);
        return reply.Cached;
    }
}
