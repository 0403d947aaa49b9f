using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Inference.Decoding;
using Mesh.Inference.Experts;
using Mesh.Inference.Tests.Chains;
using Mesh.Platform.Processes;
using Mesh.Testing;
using Mesh.Testing.Models;
using Microsoft.Extensions.Time.Testing;

namespace Mesh.Inference.Tests.Decoding;

/// <summary>Every answer is compared with that of an undisturbed context.</summary>
public sealed class FailedDecodeTests : IDisposable
{
    private static readonly InferenceOptions Options = new() { Threads = 1, BatchTokens = 32 };
    private readonly TemporaryFile _file = new();
    private FreshReader? _fresh;

    public void Dispose()
    {
        _fresh?.Dispose();
        _file.Dispose();
    }

    [Theory, InlineData(0, false), InlineData(3, false), InlineData(9, false), InlineData(0, true), InlineData(17, true)]
    public async Task Running_sessions_get_right_answers_from_a_new_context(int after, bool isExact)
    {
        await using var expert = await LoadAsync(Options with { Deterministic = isExact, MaxContext = 256 });
        var device = new FailingDevice(expert.Model, after);
        await Task.WhenAll(Enumerable.Range(0, 6).Select(seed => TalkAsync(expert, Text(seed, 44), steps: 4)));
        Assert.Equal((true, false), (device.IsReplaced, expert.Broken.IsCompleted));
    }

    [SkippableTheory, InlineData(null), InlineData("qwen35"), InlineData("gemma3"), Trait("Suite", "Full")]
    public async Task What_an_unnoticed_failure_cached_is_read_again(string? family)
    {
        await using var expert = await LoadAsync(Options with { BatchTokens = 512 }, family);
        var (text, first) = (Text(1, 300), new Session(expert));
        await first.StepAsync(0, text[..^1]);
        var device = new FailingDevice(expert.Model, logs: false);
        await first.StepAsync(299, text[^1..]);
        first.Release();
        await TalkAsync(expert, Text(2, 20));
        var before = expert.DecodedTokens;
        await TalkAsync(expert, [.. text, text[0]]);
        Assert.True(device.IsReplaced);
        Assert.InRange(expert.DecodedTokens - before, 295, 301);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_failed_decode_leaves_nothing_on_disk(bool logs)
    {
        using var folder = new TemporaryFolder();
        await using (var expert = await LoadAsync(Options with { PromptCacheFolder = folder.Path }))
        {
            await TalkAsync(expert, [.. Text(0, 150), .. Text(1, 20)]);
            await TalkAsync(expert, [.. Text(0, 150), .. Text(2, 20)]);
            var device = new FailingDevice(expert.Model, logs: logs);
            await new Session(expert).StepAsync(0, Text(3, 20));
            await TalkAsync(expert, Text(4, 20));
            Assert.True(device.IsReplaced);
        }
        Assert.Empty(Directory.GetFiles(folder.Path));
    }

    [Fact]
    public async Task A_second_failure_breaks_the_expert_unless_the_first_is_long_ago()
    {
        var time = new FakeTimeProvider();
        await using var expert = await LoadAsync(Options with { Time = time });
        for (var n = 0; n < 2; n++)
        {
            time.Advance(DecodeFaults.Memory);
            _ = new FailingDevice(expert.Model);
            await TalkAsync(expert, Text(n, 20));
        }
        _ = new FailingDevice(expert.Model);
        for (var n = 0; n < 2; n++)
            Assert.Equal(StepStatus.Refused, (await new Session(expert).StepAsync(0, [5])).Status);
        Assert.Equal((true, false), (expert.Broken.IsCompleted, expert.IsStepping));
    }

    [Fact]
    public async Task An_embedding_is_computed_again_once()
    {
        await using var expert = await LoadAsync(Options);
        var expected = await expert.EmbedAsync(Text(1, 20));
        _ = new FailingDevice(expert.Model);
        Assert.Equal(expected, await expert.EmbedAsync(Text(1, 20)));
        _ = new FailingDevice(expert.Model);
        await Assert.ThrowsAsync<InvalidOperationException>(() => expert.EmbedAsync(Text(1, 20)));
        Assert.True(expert.Broken.IsCompleted);
    }

    [Fact]
    public async Task A_draft_model_drafts_again_in_a_new_context()
    {
        var draft = _file.Write(File.ReadAllBytes(TestModels.Arithmetic)).Path;
        using var larger = new TemporaryFile().Write([.. File.ReadAllBytes(draft), .. new byte[4096]]);
        await using var expert = await Session.LoadAsync(larger.Path, Options, spec => spec with { DraftModelPath = draft });
        var session = new Session(expert);
        var expected = await DraftAsync();
        _ = new FailingDevice(expert.Model.Draft!);
        Assert.Equal(expected[..1], await DraftAsync());
        Assert.Equal(expected, await DraftAsync());

        async Task<int[]> DraftAsync() => (await session.StepAsync(0, [500, 600, 700], continuation: 4)).Continuation.ToArray();
    }

    [Theory, InlineData(0, 0), InlineData(0, 1), InlineData(0, 4), InlineData(1, 1), InlineData(1, 4), InlineData(2, 0), InlineData(2, 4)]
    public async Task A_chain_answers_although_a_stage_fails(int stage, int after)
    {
        _fresh = new(TestModels.Arithmetic);
        await using var chain = await TestChain.LoadAsync(TestModels.Arithmetic, [1, 2], file => Session.LoadAsync(file, Options), true);
        var device = new FailingDevice(chain.Stages[stage].Model, after);
        await TalkAsync(chain, Text(1, 70), steps: 4);
        Assert.True(device.IsReplaced);
    }

    [Fact, Trait("Suite", "Full")]
    public async Task A_native_exception_ends_the_process_although_it_is_caught()
    {
        var start = ChildRun.Own(typeof(Session).Assembly.GetName().Name!, "native-exception");
        var child = await ChildRun.RunAsync(start, TimeSpan.FromMinutes(2), TimeProvider.System, default);
        Assert.True(child.ExitCode is not (null or 0));
        Assert.Contains("while a GPU was in use", child.Error);
    }

    private Task<LlamaExpert> LoadAsync(InferenceOptions options, string? family = null)
    {
        _fresh = new(_file.Write(File.ReadAllBytes(family is null ? TestModels.Arithmetic : TodayModels.Path(family))).Path);
        return Session.LoadAsync(_file.Path, options);
    }

    private int[] Text(int seed, int tokens) => _fresh!.Message(new(seed), tokens);

    /// <summary>Sends the last tokens one by one, and what the expert lacks, as a router does.</summary>
    private async Task TalkAsync(IExpertChannel expert, int[] text, int steps = 0)
    {
        var session = new Session(expert);
        for (int from = 0, end = text.Length - steps; end <= text.Length; from = end++)
        {
            if (await session.StepAsync(from, text[from..end]) is { Status: StepStatus.NeedFrom, NeedFrom: var lacking })
                await session.StepAsync(lacking, text[lacking..end]);
            Assert.Equal((StepStatus.Ok, 1), (session.Reply.Status, session.Reply.DistributionCount));
            lock (_fresh!)
                Session.AssertNear(_fresh.LastRows(text.AsSpan(0, end))[0], session.Reply.Distributions[0]);
        }
        session.Release();
    }
}
