using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Native;
using Mesh.Platform.Catalog;
using Mesh.Testing.Models;
using Mesh.Testing.Servers;
using static Mesh.Inference.Tests.Decoding.DraftedAnswer;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>A wrongly fed head only drafts a little worse, so these tests compare exact counts where they can.</summary>
public sealed class DraftHeadTests
{
    private static readonly InferenceOptions Options = new() { Threads = 1, EncoderProgram = typeof(Session).Assembly.GetName().Name };

    /// <summary>NuGet's build has no head for GLM.</summary>
    public static TheoryData<string> Families
    {
        get
        {
            LlamaLibrary.EnsureLoaded();
            return LlamaLibrary.Layout == LlamaLayout.Ggml018 ? new("gemma4", "qwen35") : new("gemma4", "glm-4.7-flash", "qwen35", "qwen35moe");
        }
    }

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public async Task As_many_drafts_are_accepted_as_by_llama_server(string family)
    {
        var model = TodayModels.WithHead(family);
        string[] file = HeadFiles.Of(model) is { } head ? ["--model-draft", head] : [];
        await using var server = new LlamaServer(
            model, [.. file, "-c", "2048", "-np", "1", "--spec-type", "draft-mtp", "--spec-draft-n-max", "3", "--spec-draft-p-min", "0"]);
        await using var expert = await LoadAsync(family);
        await server.ReadyAsync();
        var compared = 0;
        foreach (var prompt in Enumerable.Range(0, 4).Select(seed => Prompt(600, seed)))
        {
            var ours = await OfAsync(expert, prompt, 200);
            await ours.AssertPlainAsync(new(expert), prompt);
            var request = new { prompt, n_predict = 200, temperature = 0, return_tokens = true, cache_prompt = false };
            using var response = await server.Client.PostAsJsonAsync("/completion", request);
            var json = (await response.Content.ReadFromJsonAsync<JsonNode>())!;
            var theirs = new DraftedAnswer(
                json["tokens"].Deserialize<int[]>()!, (int)json["timings"]!["draft_n"]!, (int)json["timings"]!["draft_n_accepted"]!);
            await theirs.AssertPlainAsync(new(expert), prompt);
            // After a tie the two texts may differ, and their counts with them.
            if (!ours.Tokens.SequenceEqual(theirs.Tokens))
                continue;
            Assert.Equal((theirs.Drafts, theirs.Accepted), (ours.Drafts, ours.Accepted));
            compared++;
        }
        Assert.NotEqual(0, compared);
    }

    /// <summary>Together they outgrow the first cache and its sequences.</summary>
    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public async Task Several_sessions_get_the_tokens_of_plain_decoding_at_any_temperature(string family)
    {
        await using var expert = await LoadAsync(family);
        await using var plain = await LoadAsync(family, Options with { HeadRefusal = "It is the control." });
        var answers = await Task.WhenAll(Enumerable.Range(0, 6).Select(i => OfAsync(expert, Prompt(450, i), 200, temperature: i % 2)));
        foreach (var (i, answer) in answers.Index())
        {
            await answer.AssertPlainAsync(new(plain), Prompt(450, i), temperature: i % 2);
            answer.AssertDrafted();
        }
    }

    [SkippableTheory, MemberData(nameof(Families)), Trait("Suite", "Full")]
    public async Task It_drafts_on_in_a_long_text_that_was_copied_and_cut(string family)
    {
        await using var expert = await LoadAsync(family);
        await using var plain = await LoadAsync(family, Options with { HeadRefusal = "It is the control." });
        var (text, session) = (Prompt(4200), new Session(expert));
        await session.StepAsync(0, text, continuation: 4);
        foreach (var prompt in new int[][] { [.. text, .. Prompt(5, 1)], [.. text[..4000], .. Prompt(5, 2)], text[..30] })
        {
            var answer = await OfAsync(expert, prompt, 40, temperature: 1);
            await answer.AssertPlainAsync(new(plain), prompt, temperature: 1);
            answer.AssertDrafted();
        }
    }

    [SkippableFact, Trait("Suite", "Full")]
    public async Task More_text_than_the_heads_cache_holds_takes_nobodys_drafts()
    {
        await using var expert = await LoadAsync("qwen35");
        Session[] sessions = [.. Enumerable.Range(0, 7).Select(_ => new Session(expert))];
        // The model's cache grows first, because that empties the head's.
        foreach (var continuation in new[] { 0, 4 })
            foreach (var (i, session) in sessions.Index())
                Assert.Equal(continuation,
                    (await session.StepAsync(0, Prompt(1400, 9 * continuation + i), continuation: continuation)).ContinuationCount);
        foreach (var session in sessions)
            Assert.Equal(4, (await session.StepAsync(1400, [100], continuation: 4)).ContinuationCount);
    }

    [SkippableTheory, InlineData("gemma4"), InlineData("qwen35"), Trait("Suite", "Full")]
    public async Task It_drafts_behind_an_image(string family)
    {
        await using var expert = await LoadAsync(family, projector: TodayModels.Projector(family));
        var file = new ImageFile(NoiseImage.Bmp(200, 200, 1));
        var image = new PromptImage(file, await ImageChannel.TokenizeAsync(expert, file, ImageTokenLimits.Max, default));
        int[] prompt = [.. Prompt(20), .. image.Tokens, .. Prompt(5)];
        var answer = await OfAsync(new Session(expert) { Images = [image] }, prompt, 40);
        await answer.AssertPlainAsync(new(expert) { Images = [image] }, prompt);
        answer.AssertDrafted();
    }

    [SkippableFact]
    public async Task Drafts_that_the_expert_would_reject_stay_for_a_router_that_accepts_them()
    {
        await using var expert = await LoadAsync("gemma4");
        var (drafted, plain) = (new Session(expert), new Session(expert));
        int[] text = [.. Prompt(9), 70, 71, 72];
        await plain.StepAsync(0, [.. text, 100]);
        Assert.Equal(4, (await drafted.StepAsync(0, text, drafts: 3, continuation: 4)).ContinuationCount);
        Assert.Equal(StepStatus.Ok, (await drafted.StepAsync(text.Length, [100])).Status);
        var best = Session.Best(plain.Reply.Distributions[0]);
        Assert.Equal(plain.Reply.Distributions[0].Find(best)!.Value, drafted.Reply.Distributions[0].Find(best)!.Value, 0.005);
    }

    [SkippableFact]
    public async Task The_head_computes_nothing_until_a_continuation_is_asked_for()
    {
        await using var expert = await LoadCopyAsync();
        var (session, batches) = (new Session(expert), new List<int>());
        expert.Model.Weights.BeforeDecode = (context, batch) =>
        {
            batches.AddRange(context.Head is null ? [batch.TokenCount] : []);
            return null;
        };
        var answer = await session.GreedyAsync(Prompt(30), 10);
        Assert.Empty(batches);
        var next = (await session.StepAsync(39, [answer[^1]], continuation: 3)).Continuation[0];
        await session.StepAsync(40, [next], continuation: 2);
        Assert.Equal([40, 1, 1, 1], batches);
    }

    [SkippableTheory, InlineData(true), InlineData(false)]
    public async Task A_failed_decode_changes_no_answer(bool ofHead)
    {
        await using var expert = await LoadCopyAsync();
        var (expected, decodes) = (await OfAsync(expert, Prompt(30), 20), 0);
        expert.Model.Weights.BeforeDecode = (context, _) => context.Head is null == ofHead && decodes++ == 0 ? DecodeResult.ComputeFailed : null;
        var answer = await OfAsync(expert, Prompt(30), 20);
        Assert.Equal(expected.Tokens, answer.Tokens);
        Assert.Equal(ofHead ? 0 : expected.Accepted, answer.Accepted);
    }

    [SkippableTheory, InlineData("gemma4"), InlineData("qwen35")]
    public async Task A_warm_step_with_a_head_allocates_nothing_on_the_decode_thread(string family)
    {
        await using var expert = await LoadAsync(family);
        var (session, taken) = (new Session(expert), new List<long>());
        await session.StepAsync(0, Prompt(9));
        for (var position = 9; position < 49; position++)
        {
            await session.StepAsync(position, [100, 70, 71], drafts: 2, continuation: 4);
            taken.Add(expert.AllocatedBytes);
        }
        Assert.Contains(taken.Chunk(10), steps => steps[0] == steps[^1]);
    }

    /// <summary>Weights that no other test shares.</summary>
    private static Task<LlamaExpert> LoadCopyAsync() => Session.LoadAsync(TodayModels.WithHead("qwen35", seed: 2), Options);

    private static Task<LlamaExpert> LoadAsync(string family, InferenceOptions? options = null, string? projector = null) => Session.LoadAsync(
        TodayModels.WithHead(family), options ?? Options, spec => spec with { HeadPath = HeadFiles.Of(spec.ModelPath), ProjectorPath = projector });
}
