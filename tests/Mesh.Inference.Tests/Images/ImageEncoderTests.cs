using System.Diagnostics;
using System.Text;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;
using Mesh.Inference.Experts;
using Mesh.Inference.Gguf;
using Mesh.Inference.Native;
using Mesh.Inference.Tests.Decoding;
using Mesh.Inference.Tests.Gguf;
using Mesh.Testing;
using Mesh.Testing.Models;

namespace Mesh.Inference.Tests.Images;

[Trait("Suite", "Full")]
public sealed class ImageEncoderTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly int[] Text = [.. Enumerable.Range(100, 20)];

    [SkippableTheory, InlineData("gemma3"), InlineData("qwen35")]
    public async Task An_image_is_encoded_and_read_once_and_another_never_takes_its_place(string family)
    {
        await using var expert = await LoadAsync(family);
        Assert.Equal((0, expert.Card.MemoryBytes), (expert.Images!.ProcessId, expert.UsedBytes));
        var (one, other) = (await ImageAsync(expert, 1), await ImageAsync(expert, 2));
        Assert.Equal((0, expert.Card.MemoryBytes + expert.Card.Projector!.MemoryBytes), (expert.Images.Encoded, expert.UsedBytes));

        await Task.WhenAll(AskAsync(expert, one), AskAsync(expert, one));
        Assert.InRange((await AskAsync(expert, one, [.. Text.Select(token => token + 1)])).Cached, Text.Length + ImageCells.End(one.Tokens), int.MaxValue);
        Assert.Equal(1, expert.Images.Encoded);
        Assert.InRange((await AskAsync(expert, other)).Cached, 0, Text.Length + ImageCells.Start(other.Tokens));
        Assert.Equal(2, expert.Images.Encoded);
    }

    [SkippableTheory, InlineData("gemma4"), InlineData("qwen35")]
    public async Task Two_sizes_of_one_image_share_no_cache_and_a_limit_that_is_not_reached_changes_nothing(string family)
    {
        await using var expert = await LoadAsync(family);
        var (full, small) = (await ImageAsync(expert, 1), await ImageAsync(expert, 1, maxTokens: 64));
        Assert.Equal(60, small.Tokens.Count(ImageCells.IsCell));
        Assert.Equal(full.Tokens, (await ImageAsync(expert, 1, ImageTokenLimits.Cpu)).Tokens);

        await AskAsync(expert, full);
        Assert.InRange((await AskAsync(expert, small)).Cached, 0, Text.Length + ImageCells.Start(small.Tokens));
        Assert.Equal(2, expert.Images!.Encoded);
    }

    [SkippableTheory, InlineData(false), InlineData(true)]
    public async Task A_crash_or_a_client_that_leaves_ends_the_encoder_and_only_that_step(bool leaves)
    {
        await using var expert = await LoadAsync("qwen35");
        var image = await ImageAsync(expert, 1);
        using var child = Process.GetProcessById(expert.Images!.ProcessId);
        // A frozen child cannot finish before it is killed.
        using (var freeze = Process.Start("sh", ["-c", $"kill -STOP {child.Id}"]))
            await freeze.WaitForExitAsync();
        using var stop = new CancellationTokenSource();
        var waiting = new Session(expert) { Images = [image] }.StepAsync(0, image.Tokens, cancellationToken: stop.Token);
        await Eventually.HoldsAsync(() => expert.Images.Calls == 2, "the encoder has been asked", Limit);
        Assert.Equal(StepStatus.Ok, (await new Session(expert).StepAsync(0, Text)).Status);

        if (leaves)
        {
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
        }
        else
        {
            child.Kill();
            Assert.Contains("encoder crashed", (await Assert.ThrowsAsync<ImageException>(() => waiting)).Message);
        }
        await child.WaitForExitAsync().WaitAsync(Limit);
        await AskAsync(expert, image);
    }

    [SkippableFact]
    public async Task Experts_on_one_model_share_an_encoder_that_ends_with_the_last()
    {
        await using var first = await LoadAsync("gemma3");
        await using var second = await LoadAsync("gemma3", new() { Deterministic = true });
        var image = await ImageAsync(first, 1);
        await AskAsync(first, image);
        await first.DisposeAsync();
        await AskAsync(second, image);
        Assert.Equal(1, second.Images!.Encoded);
        using var child = Process.GetProcessById(second.Images.ProcessId);
        await second.DisposeAsync();
        await child.WaitForExitAsync().WaitAsync(Limit);
    }

    [Fact]
    public void Every_type_of_projector_that_is_accepted_is_named_in_the_encoder()
    {
        var library = File.ReadAllBytes(NativeFolder.FileIn(EncoderFolder.Find()!, LlamaLibrary.Mtmd)!);
        Assert.DoesNotContain(ProjectorFile.KnownTypes, type => library.AsSpan().IndexOf(Encoding.ASCII.GetBytes(type + '\0')) < 0);
    }

    [SkippableTheory]
    [InlineData("width", "width 96, but this model's width is 64"), InlineData("family", "for a qwen3 model"), InlineData("model", "not a projector")]
    [InlineData("cut", "cut short"), InlineData("memory", "Raise Mesh__Worker__MemoryBudget"), InlineData("type", "'gemma9' is unknown")]
    public async Task A_projector_that_does_not_fit_is_refused_and_the_model_serves_text(string fault, string words)
    {
        var (model, right) = (TodayModels.Path("gemma3"), TodayModels.Projector("gemma3"));
        using var projector = new TemporaryFile().Write(fault switch
        {
            "width" => new GgufBytes(right).With("clip.vision.projection_dim", 96u),
            "type" => new GgufBytes(right).With(new GgufBytes(right).Values["clip.projector_type"].End - 1, '9', size: 1),
            "cut" => File.ReadAllBytes(right)[..^100],
            _ => File.ReadAllBytes(fault == "family" ? TodayModels.Projector("qwen35") : fault == "model" ? model : right),
        });
        await using var expert = await Session.LoadSeeingAsync(model, projector.Path, new() { MemoryBudget = fault == "memory" ? 120 << 20 : 0 });
        Assert.Null(expert.Card.Projector);
        Assert.Contains(words, expert.Card.ProjectorRefusal);
        Assert.Equal(StepStatus.Ok, (await new Session(expert).StepAsync(0, Text)).Status);
        Assert.Equal(StepStatus.Refused, (await new Session(expert).StepAsync(0, [.. ImageCells.Of("image", 4, 4), .. Text])).Status);
    }

    [SkippableFact]
    public async Task A_step_that_is_cancelled_inside_an_image_has_not_failed()
    {
        await using var expert = await LoadAsync("qwen3vl", new() { Threads = 1, BatchTokens = 32 });
        var image = await ImageAsync(expert, 1);
        // The cancellation has to meet a running batch, so it gets several chances.
        for (var first = 200; first < 220; first++)
        {
            using var stop = new CancellationTokenSource();
            var (session, before) = (new Session(expert) { Images = [image] }, expert.DecodedTokens);
            Task asking = session.StepAsync(0, [first, .. image.Tokens, .. Text], cancellationToken: stop.Token);
            while (!asking.IsCompleted && expert.DecodedTokens < before + 32)
                await Task.Yield();
            for (var pulse = expert.Pulse; !asking.IsCompleted && expert.Pulse == pulse;)
                await Task.Yield();
            await stop.CancelAsync();
            await asking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            Assert.True(asking.IsCanceled || session.Reply.Status != StepStatus.Failed);
            session.Release();
        }
    }

    private static Task<LlamaExpert> LoadAsync(string family, InferenceOptions? options = null) =>
        Session.LoadSeeingAsync(TodayModels.Path(family), TodayModels.Projector(family), options ?? new() { Threads = 1 });

    private static async Task<PromptImage> ImageAsync(LlamaExpert expert, int seed, int maxTokens = ImageTokenLimits.Max)
    {
        var file = new ImageFile(NoiseImage.Bmp(500, 300, seed));
        return new(file, await ImageChannel.TokenizeAsync(expert, file, maxTokens, default).WaitAsync(Limit), maxTokens);
    }

    private static async Task<StepReply> AskAsync(LlamaExpert expert, PromptImage image, int[]? question = null)
    {
        var session = new Session(expert) { Images = [image] };
        Assert.Equal(StepStatus.Ok, (await session.StepAsync(0, [.. Text, .. image.Tokens, .. question ?? Text])).Status);
        session.Release();
        return session.Reply;
    }
}
