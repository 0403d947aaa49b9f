using Mesh.Inference;
using Mesh.Inference.Experts;
using Mesh.Inference.Native;
using Mesh.Inference.Offloading;
using Mesh.Inference.Tests;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using Microsoft.Extensions.Logging.Testing;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

[Trait("Suite", "Full")]
public sealed class CacheTests
{
    /// <summary>The cache begins with 2,048 cells. Three layers put half of it on the GPU and half on the CPU.</summary>
    [SkippableFact]
    public async Task A_KV_cache_that_grows_keeps_the_conversations_in_it()
    {
        const int Chats = 9, Length = 240;
        using var file = new TemporaryFile().Write(new GgufBytes(Checkout.Model("scripture")).With("llama.context_length", 16_384u));
        var (spec, log) = (Spec(file.Path), new FakeLogger());
        await using var gpu = await OnGpuAsync(spec with { GpuLayers = 3 }, new() { CacheBytes = 1 << 20 }, log);
        await using var cpu = await OnCpuAsync(spec);
        var chats = Enumerable.Range(0, Chats).Select(n => (Chat: new Chat(gpu), Text: Chat.Text("scripture", Length + 1, skip: 300 * n))).ToArray();
        foreach (var (chat, text) in chats)
            await chat.AddAsync(text[..Length]);
        var decoded = gpu.DecodedTokens;
        Assert.InRange(decoded, 2049, Chats * Length);
        foreach (var (chat, text) in chats)
            await chat.AddAsync(text[Length..]);
        Assert.Equal(decoded + Chats, gpu.DecodedTokens);
        Assert.True(gpu.UsedBytes > gpu.Card.MemoryBytes);
        Assert.False(SaysMainMemory(log));
        foreach (var (chat, _) in chats)
            await Band.AssertWithinAsync(chat.Steps, cpu);
    }

    /// <summary>A second expert shares the weights of the first, wherever they are.</summary>
    [SkippableFact]
    public async Task A_KV_cache_without_room_on_the_GPU_lies_in_main_memory()
    {
        var (spec, log) = (Spec(Checkout.Model("scripture")), new FakeLogger());
        await using var first = await OnGpuAsync(spec);
        await using var second = await OnGpuAsync(spec, new() { GpuBudget = first.Card.Offload!.GpuBytes }, log);
        await using var cpu = await OnCpuAsync(spec);
        Assert.True(SaysMainMemory(log));
        await Band.AssertWithinAsync(await Band.ReadAsync(second, Chat.Text("scripture", 34)), cpu);
    }

    /// <summary>The cache begins with room for 16 sessions.</summary>
    [SkippableFact]
    public async Task A_KV_cache_that_outgrows_the_GPU_takes_its_conversations_to_main_memory()
    {
        var (spec, log) = (Spec(Checkout.Model("scripture")), new FakeLogger());
        await using var gpu = await OnGpuAsync(spec, logger: log);
        await using var cpu = await OnCpuAsync(spec);
        using var chat = new Chat(gpu);
        var text = Chat.Text("scripture", 18);
        await chat.AddAsync(text[..17]);
        gpu.Model.Plan.GpuCache!.Hold(0, 0);
        using var others = GpuClaims.Open(null, TimeProvider.System).Add(GpuDevices.All[0].Id, GpuDevices.All[0].TotalBytes);

        for (var n = 0; n < 16; n++)
            await new Chat(gpu).AddAsync([300 + n]);
        var decoded = gpu.DecodedTokens;
        await chat.AddAsync(text[17..]);

        Assert.True(SaysMainMemory(log));
        Assert.Equal(decoded + 1, gpu.DecodedTokens);
        await Band.AssertWithinAsync(chat.Steps, cpu);
    }

    [SkippableFact]
    public async Task A_KV_cache_returns_to_the_GPU_after_a_long_conversation()
    {
        using var file = new TemporaryFile().Write(new GgufBytes(Checkout.Model("scripture")).With("llama.context_length", 16_384u));
        var (spec, log) = (Spec(file.Path), new FakeLogger());
        await using var gpu = await OnGpuAsync(spec, logger: log);
        await using var cpu = await OnCpuAsync(spec);
        // Others take all that is left once this expert has room for its first cache only.
        var (claims, device, plan) = (GpuClaims.Open(null, TimeProvider.System), GpuDevices.All[0], gpu.Model.Plan);
        gpu.Model.Plan.GpuCache!.Hold(plan.FirstCells, plan.FirstSequences);
        using var others = claims.Add(device.Id, GpuDevice.BudgetOf(device.TotalBytes, 0) - claims.On(device.Id));

        var moves = new List<bool>();
        gpu.WatchCache(() => moves.Add(gpu.CacheInRam));
        using (var longChat = new Chat(gpu))
            await longChat.AddAsync(Chat.Text("scripture", plan.FirstCells + 1));
        Assert.True(SaysMainMemory(log));
        using var shortChat = new Chat(gpu);
        await shortChat.AddAsync(Chat.Text("scripture", 34, skip: 100));
        Assert.Equal([true, false], moves);

        Assert.Equal("The KV cache is on the GPU again.", log.Collector.GetSnapshot().Last(line => line.Message.Contains("KV cache", StringComparison.Ordinal)).Message);
        await Band.AssertWithinAsync(shortChat.Steps, cpu);
    }

    [SkippableFact]
    public async Task A_prompt_cache_that_the_GPU_saved_is_used_after_a_restart_there_and_on_the_CPU()
    {
        const int System = 130, Question = 17;
        using var folder = new TemporaryFolder();
        var (spec, options) = (Spec(Checkout.Model("scripture")), new InferenceOptions { PromptCacheFolder = folder.Path });
        await using var reference = await OnCpuAsync(spec);
        await using (var gpu = await OnGpuAsync(spec, options))
            for (var n = 1; n <= 3; n++)
                await DecodedAsync(gpu, n);
        await using (var cpu = await OnCpuAsync(spec, options))
            Assert.Equal(Question, await DecodedAsync(cpu, 4));
        await using (var gpu = await OnGpuAsync(spec, options))
            Assert.Equal(Question, await DecodedAsync(gpu, 5));

        async Task<long> DecodedAsync(LlamaExpert expert, int number)
        {
            var before = expert.DecodedTokens;
            using var chat = new Chat(expert);
            await chat.AddAsync([.. Chat.Text("scripture", System), 300 + number, .. Chat.Text("scripture", Question - 1, skip: 200 * number)]);
            await Band.AssertWithinAsync(chat.Steps, reference);
            return expert.DecodedTokens - before;
        }
    }

    private static bool SaysMainMemory(FakeLogger log) => log.Collector.GetSnapshot().Any(line => line.Message.Contains("main memory", StringComparison.Ordinal));
}
