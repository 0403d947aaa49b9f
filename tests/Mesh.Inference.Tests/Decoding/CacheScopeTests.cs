using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.PromptCache;
using Mesh.Inference.Tests.Chains;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Every answer is also compared with that of a model that has no cache.</summary>
public sealed class CacheScopeTests
{
    private const int Public = 150;
    private static readonly CacheScope Ann = new(1, Public), Bob = new(3, Public);
    private static readonly InferenceOptions Options = ArithmeticFixture.SharedCache with { Threads = 1 };

    [SkippableTheory, InlineData("llama", false), InlineData("llama", true), InlineData("qwen35", false), InlineData("gpt-oss", false), Trait("Suite", "Full")]
    public async Task Only_the_owner_reuses_the_private_part_of_a_running_finished_or_kept_text(string family, bool isSplit)
    {
        var (path, options) = family == "llama" ? (TestModels.Arithmetic, Options) : (TodayModels.Path(family), new() { Threads = 1 });
        using var fresh = new FreshReader(path);
        await using IAsyncDisposable loaded = isSplit
            ? await TestChain.LoadAsync(path, TestChain.CutsOf(path)[0], file => Session.LoadAsync(file, options))
            : await Session.LoadAsync(path, options);
        var (expert, random) = ((IExpertChannel)loaded, new Random(1));
        foreach (var state in new[] { "running", "finished", "kept" })
        {
            int[] prompt = [.. fresh.Message(random, 50), .. fresh.Message(random, Public - 50), .. fresh.Message(random, 80), .. fresh.Message(random, 40), .. fresh.Letters[..4]];
            await CachedAsync(expert, fresh, prompt, Ann, ends: state != "running");
            if (state == "kept")
                await CachedAsync(expert, fresh, fresh.Message(random, 30), default);
            Assert.InRange(await CachedAsync(expert, fresh, prompt, default), family == "llama" ? Public : 50, Public);
            Assert.InRange(await CachedAsync(expert, fresh, prompt, Bob), 50, Public);
            Assert.InRange(await CachedAsync(expert, fresh, prompt, Ann), prompt.Length - 4, prompt.Length);
            Assert.InRange(await CachedAsync(expert, fresh, prompt, default), prompt.Length - 4, prompt.Length);
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Nobody_goes_back_to_a_private_checkpoint_of_another_owner()
    {
        using var fresh = new FreshReader(TodayModels.Path("qwen35"));
        await using var expert = await Session.LoadAsync(TodayModels.Path("qwen35"), new() { Threads = 1 });
        var text = fresh.Message(new(1), 300);
        await CachedAsync(expert, fresh, text[..200], Ann);
        await CachedAsync(expert, fresh, text, default);
        Assert.InRange(await CachedAsync(expert, fresh, text[..220], default), 0, Public);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task Of_a_prompt_with_a_memory_only_the_public_start_goes_to_the_disk()
    {
        using var folder = new TemporaryFolder();
        using var fresh = new FreshReader(TestModels.Arithmetic);
        var (options, text) = (Options with { PromptCacheFolder = folder.Path }, fresh.Message(new(1), 300));
        await using (var expert = await Session.LoadAsync(TestModels.Arithmetic, options))
            for (var n = 0; n < 4; n++)
                await CachedAsync(expert, fresh, [.. text, .. fresh.Message(new(n), 20)], Ann with { Kind = CacheKind.PublicSaved });

        var file = File.ReadAllBytes(Assert.Single(Directory.GetFiles(folder.Path)));
        Assert.Equal(text[..Public], BlockFile.ReadHead(new MemoryStream(file), BitConverter.ToUInt128(file.AsSpan(8))).Tokens);
    }

    [SkippableTheory, InlineData("llama"), InlineData("qwen35"), InlineData("gemma4"), Trait("Suite", "Full")]
    public async Task After_a_restart_and_on_another_replica_only_the_owner_finds_more_than_the_public_start(string family)
    {
        var (path, options) = family == "llama" ? (TestModels.Arithmetic, Options) : (TodayModels.Path(family), new() { Threads = 1 });
        using var folder = new TemporaryFolder();
        using var fresh = new FreshReader(path);
        var (random, onDisk) = (new Random(1), options with { PromptCacheFolder = folder.Path });
        int[] prompt = [.. fresh.Message(random, Public - 2), .. fresh.Message(random, 150), .. fresh.Message(random, 40), .. fresh.Letters[..4]];
        await using (var first = await Session.LoadAsync(path, onDisk))
            await CachedAsync(first, fresh, prompt, Ann);

        await using var expert = await Session.LoadAsync(path, onDisk);
        await using var copy = await Session.LoadAsync(path, options);
        await SavedStates.CopyAsync(expert, copy, prompt, Bob);
        Assert.InRange(await CachedAsync(copy, fresh, prompt, Ann), 0, Public);
        await using var other = await Session.LoadAsync(path, options);
        await SavedStates.CopyAsync(expert, other, prompt, Ann);
        foreach (var replica in new[] { expert, other })
        {
            Assert.InRange(await CachedAsync(replica, fresh, prompt, Bob), replica == expert ? Public - 2 : 0, Public);
            Assert.InRange(await CachedAsync(replica, fresh, prompt, Ann), prompt.Length - 4, prompt.Length);
        }
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_text_for_RAM_stays_off_the_disk_also_when_another_user_shares_its_start()
    {
        using var folder = new TemporaryFolder();
        using var fresh = new FreshReader(TestModels.Arithmetic);
        var (options, text) = (Options with { PromptCacheFolder = folder.Path }, fresh.Message(new(1), 300));
        var (unstored, bobs) = (new CacheScope(1, 280, CacheKind.InMemory), (int[])[.. text[..Public], .. fresh.Message(new(2), 20)]);
        await using (var expert = await Session.LoadAsync(TestModels.Arithmetic, options))
        {
            await CachedAsync(expert, fresh, text, unstored);
            Assert.Equal(Public, await CachedAsync(expert, fresh, bobs, Bob));
            Assert.Equal(299, await CachedAsync(expert, fresh, text, unstored));
        }

        var file = File.ReadAllBytes(Assert.Single(Directory.GetFiles(folder.Path)));
        Assert.Equal(bobs, BlockFile.ReadHead(new MemoryStream(file), BitConverter.ToUInt128(file.AsSpan(8))).Tokens);
    }

    [Fact]
    public async Task A_short_conversation_stays_cached_when_another_user_takes_its_sequence()
    {
        using var fresh = new FreshReader(TestModels.Arithmetic);
        await using var expert = await Session.LoadAsync(TestModels.Arithmetic, Options);
        var text = fresh.Message(new(1), Public + 10);
        await CachedAsync(expert, fresh, text, Ann);
        await CachedAsync(expert, fresh, [.. text, .. text[..9]], Bob);
        Assert.Equal(text.Length - 1, await CachedAsync(expert, fresh, text, Ann));
    }

    [SkippableTheory, InlineData("llama"), InlineData("qwen35"), Trait("Suite", "Full")]
    public async Task A_deleted_owner_loses_kept_finished_and_running_texts_and_nobody_else_does(string family)
    {
        var (path, options) = family == "llama" ? (TestModels.Arithmetic, Options) : (TodayModels.Path(family), new() { Threads = 1 });
        using var folder = new TemporaryFolder();
        using var fresh = new FreshReader(path);
        var texts = Enumerable.Range(1, 4).Select(seed => fresh.Message(new(seed), 200)).ToArray();
        await using (var expert = await Session.LoadAsync(path, options with { PromptCacheFolder = folder.Path }))
        {
            var running = new Session(expert) { Scope = Ann };
            await CachedAsync(expert, fresh, texts[0], Bob);
            await CachedAsync(expert, fresh, texts[1], Ann);
            await running.StepAsync(0, texts[2]);
            await CachedAsync(expert, fresh, texts[3], Ann);

            await expert.ForgetAsync(Ann.Owner);
            new PromptCacheFolder(folder.Path, TimeProvider.System).Delete(new(Ann.Owner, 1));

            Assert.Equal(StepStatus.Ok, (await running.StepAsync(200, fresh.Letters[..1])).Status);
            running.Release();
            foreach (var text in texts[1..])
                Assert.InRange(await CachedAsync(expert, fresh, text, Ann with { Kind = CacheKind.InMemory }), 0, 3);
            Assert.InRange(await CachedAsync(expert, fresh, texts[0], Bob), 196, 200);
        }

        Assert.NotEmpty(Directory.GetFiles(folder.Path, "*.block"));
        Assert.All(Directory.GetFiles(folder.Path, "*.block"), file => Assert.Contains($".{Bob.Owner:x16}-", file));
    }

    [Fact]
    public void Files_without_an_owner_go_at_the_first_sweep_and_with_any_deletion()
    {
        using var files = new TemporaryFolder();
        var (folder, owned) = (new PromptCacheFolder(files.Path, TimeProvider.System), files.Write($"a.{1:x16}.{3:x16}-{2:x32}.block", ""));
        foreach (var act in new Action[] { () => folder.Sweep(), () => folder.Delete(new(Ann.Owner, 1)) })
        {
            string[] old = [files.Write($"a.{1:x16}.{2:x32}.block", ""), files.Write($"{1:x16}-{2:x32}.anchor", "")];
            act();
            Assert.DoesNotContain(old, File.Exists);
            Assert.True(File.Exists(owned));
        }
    }

    private static async Task<int> CachedAsync(IExpertChannel expert, FreshReader fresh, int[] prompt, CacheScope scope, bool ends = true)
    {
        var session = new Session(expert) { Scope = scope };
        var reply = await session.StepAsync(0, prompt);
        Session.AssertNear(fresh.LastRows(prompt)[0], reply.Distributions[0]);
        if (ends)
            session.Release();
        return reply.Cached;
    }
}
