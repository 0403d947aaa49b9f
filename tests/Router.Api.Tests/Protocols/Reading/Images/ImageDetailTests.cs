using Mesh.Contracts.Experts;
using Mesh.Inference.Experts;
using Mesh.Testing.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Router.Api.Tests.Protocols.Reading.Images;

/// <summary>A tiny Qwen3.5 with a real encoder reads a photo of 36 by 36 tokens.</summary>
[Trait("Suite", "Full")]
public sealed class ImageDetailTests
{
    private static readonly string Photo = TestImages.DataUrl(TestImages.Noise(1152)), NineTokens = TestImages.DataUrl(TestImages.Noise(96));

    [SkippableTheory]
    [InlineData(null, 256, 1024, 1296), InlineData(64, 64, 64, 64), InlineData(4096, 256, 1296, 1296)]
    public async Task The_detail_the_setting_and_the_projector_decide_the_tokens(int? setting, int low, int auto, int high)
    {
        await using var expert = await LlamaExpert.LoadAsync(
            new() { Id = ExpertId.Parse("qwen"), ModelPath = TodayModels.Path("qwen35"), ProjectorPath = TodayModels.Projector("qwen35") },
            new() { EncoderProgram = "Expert.Worker", Threads = 1 }, NullLogger.Instance);
        var experts = new ScriptedWorkers();
        experts.Put(expert);
        await using var router = await RouterHost.StartToysAsync(experts, null, $"--Mesh:Router:MaxImageTokens={setting}");

        foreach (var count in new[] { ChatAsync, SecondResponseAsync })
        {
            var text = await count(NineTokens, null) - 9;
            foreach (var (detail, tokens) in new (object?, int)[] { ("low", low), (null, auto), ("high", high), ("auto", auto), (7, auto) })
                Assert.Equal(text + tokens, await count(Photo, detail));
        }

        async Task<int> ChatAsync(string url, object? detail)
        {
            var messages = new[] { new { content = new[] { new { type = "image_url", image_url = new { url, detail } } } } };
            var answer = await router.AskAsync("/v1/chat/completions", new { max_tokens = 1, messages });
            return answer.GetProperty("usage").GetProperty("prompt_tokens").GetInt32();
        }

        async Task<int> SecondResponseAsync(string url, object? detail)
        {
            var input = new[] { new { role = "user", content = new[] { new { type = "input_image", image_url = url, detail } } } };
            var id = (await router.AskAsync("/v1/responses", new { max_output_tokens = 1, input })).GetProperty("id").GetString()!;
            var stored = new { type = "item_reference", id = (await router.Responses.LoadAsync(id, default))!.Input[0].GetProperty("id") };
            var answer = await router.AskAsync("/v1/responses", new { max_output_tokens = 1, input = new[] { stored } });
            return answer.GetProperty("usage").GetProperty("input_tokens").GetInt32();
        }
    }
}
