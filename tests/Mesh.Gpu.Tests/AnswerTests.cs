using Mesh.Inference.Experts;
using Mesh.Inference.Loading;
using Mesh.Inference.Tests;
using Mesh.Inference.Tests.Chains;
using Mesh.Inference.Tests.Gguf;
using Mesh.Inference.Tokenizer;
using Mesh.Inference.Windows;
using Mesh.Platform.Catalog;
using Mesh.Testing;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;
using static Mesh.Gpu.Tests.Experts;

namespace Mesh.Gpu.Tests;

public sealed class AnswerTests
{
    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_model_goes_to_the_GPU_unasked_and_answers_as_on_the_CPU()
    {
        var spec = Spec(Checkout.Model("arithmetic"));
        await using var gpu = await OnGpuAsync(spec);
        await using var cpu = await OnCpuAsync(spec);
        using var tokenizer = ModelTokenizer.Load(spec.ModelPath);
        using var chat = new Chat(gpu);
        var expected = tokenizer.Encode("17 + 25 = 42<|im_end|>", parseSpecial: true);
        var question = tokenizer.Encode("<|im_start|>user\nWhat is 17 + 25?<|im_end|>\n<|im_start|>assistant\n", parseSpecial: true);
        Assert.Equal(expected, await chat.GreedyAsync(question, expected.Length));
        await Band.AssertWithinAsync(chat.Steps, cpu);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task The_warm_up_reads_a_batch_on_a_card_and_none_on_the_software_device()
    {
        var spec = Spec(Checkout.Model("arithmetic"));
        await using var loaded = await OnGpuAsync(spec);
        using var model = await LlamaModel.LoadAsync(spec, new(), NullLogger.Instance);
        var batches = new List<int>();
        model.Weights.BeforeDecode = (_, batch) =>
        {
            batches.Add(batch.TokenCount);
            return null;
        };

        await using var expert = await LlamaExpert.OpenAsync(model, NullLogger.Instance);

        Assert.Equal(TestGpu.Card is not null, batches.Max() >= 32);
    }

    /// <summary>The middle stage has one of its two layers there.</summary>
    [SkippableFact, Trait("Suite", "Full")]
    public async Task Stages_go_to_the_GPU_and_answer_as_the_whole_model_on_the_CPU()
    {
        var (spec, loaded) = (Spec(Checkout.Model("unix")), 0);
        await using var cpu = await OnCpuAsync(spec);
        await using var chain = await TestChain.LoadAsync(spec.ModelPath, [1, 3], file => OnGpuAsync(++loaded == 2 ? Spec(file) with { GpuLayers = 2 } : Spec(file)));
        using var chat = new Chat(chain);
        await chat.GreedyAsync(Chat.Text("unix", 17), 4);
        await Band.AssertWithinAsync(chat.Steps, cpu);
    }

    /// <summary>Of five: the output alone, two blocks with it, and all.</summary>
    [SkippableTheory, InlineData(1), InlineData(3), InlineData(-1), Trait("Suite", "Full")]
    public async Task Any_number_of_layers_answers_as_the_CPU_does(int layers)
    {
        var spec = Spec(Checkout.Model("unix"));
        await using var gpu = await OnGpuAsync(spec with { GpuLayers = layers });
        await using var cpu = await OnCpuAsync(spec);
        await Band.AssertWithinAsync(await Band.ReadAsync(gpu, Chat.Text("unix", 34)), cpu);
    }

    /// <summary>With three layers there, the first adapted block is on the CPU and the last on the GPU.</summary>
    [SkippableTheory, InlineData(3), InlineData(-1), Trait("Suite", "Full")]
    public async Task Adapters_apply_and_leave_the_shared_weights_alone(int layers)
    {
        using var first = new TemporaryFile().Write(LoraFile.Of("blk.0.attn_output.weight", width: 256, strength: 0.7f));
        using var last = new TemporaryFile().Write(LoraFile.Of("blk.3.attn_output.weight", width: 256, strength: 1.5f));
        var plain = Spec(Checkout.Model("code")) with { GpuLayers = layers };
        var adapted = plain with { Adapters = [new(first.Path, 1), new(last.Path, 0.5f)] };
        await using var adaptedGpu = await OnGpuAsync(adapted);
        await using var plainGpu = await OnGpuAsync(plain);
        await using var adaptedCpu = await OnCpuAsync(adapted);
        await using var plainCpu = await OnCpuAsync(plain);
        var text = Chat.Text("code", 17);
        var session = await Band.ReadAsync(adaptedGpu, text);
        await Band.AssertWithinAsync(session, adaptedCpu);
        await Band.AssertWithinAsync(await Band.ReadAsync(plainGpu, text), plainCpu);
        foreach (var adapter in adapted.Adapters)
        {
            await using var half = await OnCpuAsync(plain with { Adapters = [adapter] });
            await Assert.ThrowsAsync<Xunit.Sdk.AllException>(() => Band.AssertWithinAsync(session, half));
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task Sessions_in_one_batch_each_get_their_own_answers()
    {
        var spec = Spec(Checkout.Model("scripture"));
        await using var gpu = await OnGpuAsync(spec, new() { BatchWindow = WindowPolicy.AllExpected });
        await using var cpu = await OnCpuAsync(spec);
        var chats = Enumerable.Range(0, 3).Select(n => (Chat: new Chat(gpu), Prompt: Chat.Text("scripture", 12, skip: 100 * n))).ToArray();
        await Task.WhenAll(chats.Select(c => c.Chat.GreedyAsync(c.Prompt, 6)));
        Assert.True(gpu.Windows.Single().MeanBatch > 1);
        foreach (var (chat, _) in chats)
            await Band.AssertWithinAsync(chat.Steps, cpu);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_deterministic_expert_answers_bit_for_bit_the_same_beside_others()
    {
        await using var gpu = await OnGpuAsync(Spec(Checkout.Model("scripture")), new() { Deterministic = true });
        var alone = await AnswerAsync(0);
        Assert.Equal(alone, (await Task.WhenAll(AnswerAsync(100), AnswerAsync(0), AnswerAsync(200)))[1]);

        async Task<float[]> AnswerAsync(int skip)
        {
            using var chat = new Chat(gpu);
            await chat.GreedyAsync(Chat.Text("scripture", 12, skip), 2);
            return (await chat.AddAsync([9])).Distributions[0].LogProbabilities.ToArray();
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_draft_model_beside_an_expert_on_the_GPU_writes_its_continuation()
    {
        // A draft model must be smaller than its expert.
        var model = Checkout.Model("scripture");
        using var larger = new TemporaryFile().Write([.. await File.ReadAllBytesAsync(model), .. new byte[4096]]);
        await using var gpu = await OnGpuAsync(Spec(larger.Path) with { DraftModelPath = model });
        using var tokenizer = ModelTokenizer.Load(model);
        var prompt = tokenizer.Encode("And the LORD spake unto Moses, saying, Speak unto the");
        using Chat drafted = new(gpu), plain = new(gpu);
        var continuation = (await drafted.AddAsync(prompt, continuation: 3)).Continuation.ToArray();
        Assert.Equal(prompt.Length, gpu.DecodedTokens);
        Assert.Equal(await plain.GreedyAsync(prompt, 3), continuation);
    }

    [SkippableTheory, InlineData("gemma4", -1), InlineData("gemma4", 2), InlineData("glm-4.7-flash", -1), Trait("Suite", "Full")]
    public async Task A_head_drafts_on_the_GPU_as_on_the_CPU(string family, int layers)
    {
        var model = TodayModels.WithHead(family);
        var spec = Spec(model) with { HeadPath = HeadFiles.Of(model), ContextLength = 256 };
        await using var gpu = await OnGpuAsync(spec with { GpuLayers = layers });
        await using var cpu = await OnCpuAsync(spec);
        using Chat there = new(gpu), here = new(cpu);
        var expected = (await here.AddAsync([100], continuation: 3)).Continuation.ToArray();
        Assert.Equal(expected, (await there.AddAsync([100], continuation: 3)).Continuation.ToArray());
        Assert.True(gpu.Card.HasDraftHead);
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task A_recurrent_model_answers_as_on_the_CPU()
    {
        var spec = Spec(TestModels.Family("mamba")) with { ContextLength = 256 };
        await using var gpu = await OnGpuAsync(spec);
        await using var cpu = await OnCpuAsync(spec);
        using var chat = new Chat(gpu);
        await chat.GreedyAsync([.. Enumerable.Range(1, 12)], 3);
        await Band.AssertWithinAsync(chat.Steps, cpu);
    }
}
