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
    private static readonly CacheScope Ann = new(1, Public), Bob = new(2, Public);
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
    public async Task Only_the_public_start_goes_to_the_disk()
    {
        using var folder = new TemporaryFolder();
        using var fresh = new FreshReader(TestModels.Arithmetic);
        var (options, text) = (Options with { PromptCacheFolder = folder.Path }, fresh.Message(new(1), 300));
        await using (var expert = await Session.LoadAsync(TestModels.Arithmetic, options))
            for (var n = 0; n < 4; n++)
                await CachedAsync(expert, fresh, [.. text, .. fresh.Message(new(n), 20)], Ann);

        var file = File.ReadAllBytes(Assert.Single(Directory.GetFiles(folder.Path)));
        Assert.Equal(text[..Public], BlockFile.ReadHead(new MemoryStream(file), BitConverter.ToUInt128(file.AsSpan(8))).Tokens);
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
