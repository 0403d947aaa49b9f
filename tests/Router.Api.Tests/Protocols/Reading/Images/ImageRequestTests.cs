using Mesh.Features.Requests.Observing;
using Microsoft.Extensions.DependencyInjection;

namespace Router.Api.Tests.Protocols.Reading.Images;

[Trait("Suite", "Full")]
public sealed class ImageRequestTests(SeeingModel model) : IClassFixture<SeeingModel>
{
    private static readonly object History = new
    {
        model = "mesh",
        max_tokens = 4,
        ignore_eos = true,
        messages = new object[] { new { content = new[] { Image(TestImages.Noise()) } }, new { role = "assistant", content = "Yes" }, new { content = "Why?" } },
    };

    [SkippableTheory, InlineData(true, "external", 0), InlineData(false, "derived", 1)]
    public async Task An_image_that_the_model_sees_is_external_and_its_prompt_is_not_observed(bool sees, string label, int observed)
    {
        await using var router = await (sees ? model.StartAsync() : RouterHost.StartToysAsync());
        using var response = await router.Client.PostAsJsonAsync("/v1/chat/completions", History);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        Assert.Equal(label, response.Headers.GetValues("x-mesh-label").Single());
        Assert.Equal(!sees, response.Headers.Contains("x-mesh-warning"));
        Assert.Equal(observed, router.Services.GetRequiredService<UnsureAnswers>().Read().Count);
    }

    [SkippableFact]
    public async Task A_raw_prompt_with_an_image_is_the_same_for_llama_server_and_for_Ollama()
    {
        await using var router = await model.StartAsync();
        byte[][] images = [TestImages.Noise()];
        var llama = await router.AskAsync("/completion", new { n_predict = 1, prompt = new { prompt_string = "A<__media__>B", multimodal_data = images } });
        var ollama = await router.AskAsync("/api/generate", new { model = "mesh", raw = true, stream = false, prompt = "A[img]B", images, options = new { num_predict = 1 } });
        Assert.Equal(llama.GetProperty("tokens_evaluated").GetInt32(), ollama.GetProperty("prompt_eval_count").GetInt32());
    }

    [SkippableFact]
    public async Task A_model_that_sees_does_not_read_the_note_behind_a_message_of_Ollama()
    {
        await using var router = await model.StartAsync();
        var (images, options) = (new[] { TestImages.Noise() }, new { num_predict = 1 });
        var generated = await router.AskAsync("/api/generate", new { model = "mesh", stream = false, options, prompt = "Hi", images });
        var chat = await router.AskAsync("/api/chat", new { model = "mesh", stream = false, options, messages = new[] { new { content = "Hi", images } } });
        Assert.Equal(generated.GetProperty("prompt_eval_count").GetInt32(), chat.GetProperty("prompt_eval_count").GetInt32());
    }

    [SkippableFact]
    public async Task A_response_goes_on_from_a_photo_of_20_MB()
    {
        await using var router = await model.StartAsync();
        var input = new[] { new { role = "user", content = new[] { Image(TestImages.Noise(2600)) } } };
        var first = await router.AskAsync("/v1/responses", new { max_output_tokens = 1, input });
        using var next = await router.Client.PostAsJsonAsync("/v1/responses", new { max_output_tokens = 1, input = "Why?", previous_response_id = first.GetProperty("id") });
        Assert.Equal("external", next.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-label").Single());
    }

    [SkippableFact]
    public async Task The_client_is_told_that_an_earlier_image_became_a_note()
    {
        await using var router = await model.StartAsync();
        object[] messages = [new { content = new[] { Image(TestImages.Noise()[..60]) } }, new { role = "assistant", content = "Yes" }, new { content = "Why?" }];
        using var response = await router.Client.PostAsJsonAsync("/v1/chat/completions", new { model = "mesh", max_tokens = 1, messages });
        Assert.Equal("ignored: images", response.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-warning").Single());
    }

    [SkippableFact]
    public async Task An_expert_cannot_tell_a_picture_from_the_same_one_with_metadata()
    {
        await using var router = await model.StartAsync();
        var plain = Convert.FromBase64String(DamagedHistory.Pixel);
        var cached = new List<int>();
        foreach (var file in (byte[][])[plain, plain, [.. plain[..33], 0, 0, 0, 9, .. "tEXtAt\0Lisbon"u8, 0, 0, 0, 0, .. plain[33..]]])
        {
            var answer = await router.AskAsync("/v1/chat/completions", new { max_tokens = 1, messages = new[] { new { content = new[] { Image(file) } } } });
            cached.Add(answer.GetProperty("usage").GetProperty("prompt_tokens_details").GetProperty("cached_tokens").GetInt32());
        }
        Assert.True(cached[1] > cached[0]);
        Assert.Equal(cached[1], cached[2]);
    }

    private static object Image(byte[] file) => new { type = "image_url", image_url = new { url = TestImages.DataUrl(file) } };
}
