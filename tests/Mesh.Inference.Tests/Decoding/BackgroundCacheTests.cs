using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Real models with a small cache, little room beside it, and no disk.</summary>
[Trait("Suite", "Full")]
public sealed class BackgroundCacheTests
{
    private static readonly CacheScope Spare = default(CacheScope).InBackground(true), Background = default(CacheScope).InBackground(false);

    [SkippableTheory, InlineData("gemma3"), InlineData("qwen35"), InlineData("gpt-oss"), InlineData("glm-4.7-flash")]
    public async Task A_flood_of_background_work_costs_conversations_no_cached_token(string family)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        var quiet = await NextTurnsAsync(null);

        Assert.InRange(quiet, 1100, 1200);
        Assert.Equal(quiet, await NextTurnsAsync(Spare));
        Assert.Equal(quiet, await NextTurnsAsync(Background));
        Assert.True(await NextTurnsAsync(default(CacheScope).InMemory()) < quiet, "The flood is too small to prove anything.");

        async Task<int> NextTurnsAsync(CacheScope? flood)
        {
            await using var expert = await LoadAsync(family, sequences: 4);
            var (random, cached) = (new Random(1), 0);
            int[][] chats = [fresh.Message(random, 600), fresh.Message(random, 600)];
            foreach (var chat in chats)
                await ReadAsync(expert, chat, default);
            for (var i = 0; i < 15 && flood is { } scope; i++)
                Assert.All(
                    await Task.WhenAll(chats.Select(chat => ReadAsync(expert, [.. chat[..100], .. fresh.Message(random, 400)], scope))),
                    reply => Assert.Equal(StepStatus.Ok, reply.Status));
            foreach (var chat in chats)
            {
                int[] next = [.. chat, .. fresh.Message(random, 20)];
                var reply = await ReadAsync(expert, next, default);
                Session.AssertNear(fresh.LastRows(next)[0], reply.Distributions[0]);
                cached += reply.Cached;
            }
            return cached;
        }
    }

    [SkippableTheory, InlineData("gemma3", 1, 50), InlineData("qwen35", 4, 1500)]
    public async Task Without_a_sequence_or_cells_only_spare_work_is_refused(string family, int sequences, int tokens)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        await using var expert = await LoadAsync(family, sequences);
        var (chat, work) = (fresh.Message(new(1), 1500), fresh.Message(new(2), tokens));
        await ReadAsync(expert, chat, default);

        Assert.Equal(StepStatus.Busy, (await ReadAsync(expert, work, Spare)).Status);
        Assert.Equal(chat.Length, (await ReadAsync(expert, [.. chat, .. work[..9]], default)).Cached);
        Assert.Equal(StepStatus.Ok, (await ReadAsync(expert, work, Background)).Status);
    }

    [SkippableTheory, InlineData("gemma3", 1), InlineData("qwen35", 4)]
    public async Task Spare_work_reuses_its_own_turns_until_a_person_needs_the_room(string family, int sequences)
    {
        using var fresh = new FreshReader(TodayModels.Path(family));
        await using var expert = await LoadAsync(family, sequences);
        int[] work = [.. fresh.Message(new(1), 1400), .. fresh.Letters[..4]];
        await ReadAsync(expert, work, Spare);
        var open = new Session(expert) { Scope = Spare };
        Assert.InRange((await open.StepAsync(0, [.. work[..1400], .. fresh.Message(new(2), 100)])).Cached, 1390, 1404);

        Assert.Equal(StepStatus.Ok, (await ReadAsync(expert, fresh.Message(new(3), 1500), default)).Status);
        Assert.Equal(StepStatus.NeedFrom, (await open.StepAsync(1500, work[..1])).Status);
    }

    private static Task<LlamaExpert> LoadAsync(string family, int sequences)
    {
        var spec = new ExpertSpec { Id = ExpertId.Parse("test"), ModelPath = TodayModels.Path(family) };
        var options = new InferenceOptions { Threads = 1, MaxContext = 2048, MaxSequences = sequences, CacheBytes = 1 };
        var plan = ModelPlan.Make(spec, options);
        return Session.LoadAsync(spec.ModelPath, options with { MemoryBudget = plan.BytesWith(4096, 4) + 16 * plan.StateBytes });
    }

    private static async Task<StepReply> ReadAsync(LlamaExpert expert, int[] prompt, CacheScope scope)
    {
        var session = new Session(expert) { Scope = scope };
        var reply = await session.StepAsync(0, prompt);
        session.Release();
        return reply;
    }
}
