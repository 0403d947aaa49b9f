using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>What the next turn computes after its conversation has left the cells. Each answer is compared with a fresh reading.</summary>
public sealed class SavedConversationTests
{
    private const int Answer = 40, Question = 30, Opening = 4;

    private static readonly InferenceOptions Options = new() { Threads = 1 };

    public static TheoryData<string> Families => [.. TodayModels.Families];

    [SkippableTheory, InlineData("qwen35"), InlineData("gpt-oss")]
    public Task A_turn_reads_only_what_is_new_after_a_restart_an_eviction_and_a_move(string family) => WalkAsync(family, hasImage: false);

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public Task A_turn_reads_only_what_is_new_in_every_family(string family) => WalkAsync(family, hasImage: false);

    [SkippableTheory, InlineData("gemma3"), InlineData("gemma4"), InlineData("qwen35"), InlineData("qwen3vl"), Trait("Suite", "Full")]
    public Task A_saved_image_is_not_asked_for_again(string family) => WalkAsync(family, hasImage: true);

    [SkippableFact]
    public async Task A_replica_gives_nothing_that_must_stay_in_RAM_and_takes_nothing_damaged_or_foreign()
    {
        using var fresh = new FreshReader(TodayModels.Path("qwen3"));
        await using var giver = await Session.LoadAsync(TodayModels.Path("qwen3"), Options);
        await using var taker = await Session.LoadAsync(TodayModels.Path("qwen3"), Options);
        await using var foreign = await Session.LoadAsync(TodayModels.Path("lfm2"), Options);
        var (text, session) = (fresh.Message(new(1), 600), new Session(giver) { Scope = new(1, 200, CacheKind.PublicSaved) });
        await session.StepAsync(0, text);
        session.Release();
        await new Session(giver).StepAsync(0, fresh.Letters);

        var (name, bytes, tokens) = Assert.Single(await giver.States!.ListAsync(text, default, default));
        var block = new byte[bytes];
        Assert.Equal((200, false, true), (tokens, giver.States.TryRead(name, 1, block), giver.States.TryRead(name, 0, block)));

        Assert.False(foreign.States!.TryWrite(name, bytes, 0, block));
        Assert.False(taker.States!.TryWrite(name + 1, bytes, 0, block));
        Assert.False(taker.States.TryWrite(name, bytes, 1, block.AsSpan(1)));
        Assert.False(taker.States.TryWrite(name, long.MaxValue, 0, block));
        Assert.False(taker.States.TryWrite(name, bytes, 0, [.. block[..^1], (byte)~block[^1]]));
        Assert.True(taker.States.TryWrite(name, bytes, 0, block));
        Assert.Equal(200, (await new Session(taker).StepAsync(0, text)).Cached);
    }

    private static async Task WalkAsync(string family, bool hasImage)
    {
        using var folder = new TemporaryFolder();
        var (path, projector, random) = (TodayModels.Path(family), hasImage ? TodayModels.Projector(family) : null, new Random(1));
        using var fresh = new FreshReader(path);
        var (chat, onDisk) = (fresh.Message(random, 250), Options with { PromptCacheFolder = folder.Path });
        await using (var first = await Session.LoadSeeingAsync(path, projector, onDisk))
        {
            chat = [.. chat, .. hasImage ? await ImageAsync(first, fresh) : [], .. fresh.Message(random, 600)];
            await TurnAsync(first);
        }

        await using var restarted = await Session.LoadSeeingAsync(path, projector, onDisk);
        Assert.Equal(Question + Opening, await TurnAsync(restarted));
        await new Session(restarted).StepAsync(0, fresh.Letters);
        Assert.Equal(Question + Opening, await TurnAsync(restarted));

        await using var other = await Session.LoadSeeingAsync(path, projector, Options);
        var whole = await SavedStates.CopyAsync(restarted, other, chat);
        Assert.Equal(Question + Opening, await TurnAsync(restarted));
        Assert.InRange(await SavedStates.CopyAsync(restarted, other, chat), 1, whole - 1);
        // Many templates write the last answer in another form.
        chat = [.. chat[..^(Answer + Opening)], fresh.Letters[9]];
        Assert.Equal(1 + Question + Opening, await TurnAsync(other));

        async Task<long> TurnAsync(LlamaExpert expert)
        {
            var (session, before, answer) = (new Session(expert), expert.DecodedTokens, fresh.Message(random, Answer));
            chat = [.. chat, .. fresh.Message(random, Question), .. fresh.Letters[..Opening]];
            Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, chat)).Status);
            Session.AssertNear(fresh.LastRows(chat)[0], session.Reply.Distributions[0]);
            await session.StepAsync(chat.Length, answer);
            session.Release();
            chat = [.. chat, .. answer];
            return expert.DecodedTokens - before - Answer;
        }
    }

    /// <summary>Only this expert gets the image's embeddings.</summary>
    private static async Task<int[]> ImageAsync(LlamaExpert expert, FreshReader fresh)
    {
        var file = new ImageFile(NoiseImage.Bmp(230, 400, 1));
        var tokens = await ImageChannel.TokenizeAsync(expert, file, ImageTokenLimits.Max, default);
        var session = new Session(expert) { Images = [new(file, tokens)] };
        await session.StepAsync(0, tokens);
        session.Release();
        fresh.Images.AddRange(expert.Images!.Cache.Find(tokens.AsSpan(ImageCells.Start(tokens)))!.Chunks);
        return tokens;
    }
}
