using System.Text.Json;
using Mesh.Chat.Turns;
using Mesh.Contracts.Images;
using Mesh.Contracts.Requests;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Protocols.OpenAI.Responses;
using Router.Api.Tests.Protocols.Reading.Images;
using Router.Api.Tests.State;

namespace Router.Api.Tests.Protocols.OpenAI.Responses;

public sealed class ResponseImagesTests
{
    private static readonly object Hi = new { role = "user", content = "Hi" };

    [Fact]
    public async Task Images_are_stored_apart_and_come_back_in_the_history_in_lists_and_by_reference()
    {
        await using var router = await RouterHost.StartAsync();
        byte[][] files = [TestImages.Noise(4), TestImages.Noise(1200), TestImages.Noise()];
        var first = await CreateAsync(router, Message(files[..2]), new { type = "function_call_output", call_id = "1", output = new[] { Part(files[2]) } });
        Assert.InRange(JsonSerializer.Serialize(await router.Responses.LoadAsync(first, default)).Length, 0, 8000);
        await AssertHistoryAsync(router, first, files);

        var items = (await router.Client.GetFromJsonAsync<JsonElement>($"/v1/responses/{first}/input_items")).GetProperty("data");
        Assert.Equal(TestImages.DataUrl(files[2]), items[0].GetProperty("output")[0].GetProperty("image_url").GetString());
        Assert.Equal(files[..2].Select(TestImages.DataUrl), items[1].GetProperty("content").EnumerateArray().Select(part => part.GetProperty("image_url").GetString()));

        var second = await CreateAsync(router, Hi, new { type = "item_reference", id = items[1].GetProperty("id") });
        (await router.Client.DeleteAsync($"/v1/responses/{first}")).EnsureSuccessStatusCode();
        await AssertHistoryAsync(router, second, files[..2]);
    }

    [Fact]
    public async Task An_image_that_an_earlier_release_stored_in_its_item_is_read()
    {
        await using var router = await RouterHost.StartAsync();
        var id = await CreateAsync(router, Hi);
        var old = (await router.Responses.LoadAsync(id, default))! with { Input = [JsonSerializer.SerializeToElement(Message(TestImages.Noise()))] };
        await router.Responses.DeleteAsync(id, default);
        await router.Responses.SaveAsync(id, old, [], default);
        await AssertHistoryAsync(router, id, TestImages.Noise());
    }

    [Fact]
    public async Task A_note_stands_for_an_evicted_image_in_the_history_in_lists_and_by_reference()
    {
        await using var router = await RouterHost.StartAsync();
        var (inline, photo) = (TestImages.Noise(4), TestImages.Noise());
        var result = new { type = "function_call_output", call_id = "1", output = new[] { Part(photo) } };
        var first = await CreateAsync(router, Message(photo, inline, photo), result);
        await router.Store.ChangeAsync("DELETE FROM response_images; UPDATE responses SET image_bytes = 0");

        var next = await router.AskAsync("/v1/responses", new { input = "Why?", previous_response_id = first });
        await AssertHistoryAsync(router, next.GetProperty("id").GetString()!, inline);
        var items = (await router.Client.GetFromJsonAsync<JsonElement>($"/v1/responses/{first}/input_items")).GetProperty("data");
        Assert.Contains("no longer stored", items[0].GetProperty("output")[0].GetProperty("text").GetString());
        Assert.Contains("no longer stored", items[1].GetProperty("content")[2].GetProperty("text").GetString());
        await AssertHistoryAsync(router, await CreateAsync(router, new { type = "item_reference", id = items[1].GetProperty("id") }), inline);
    }

    [Fact]
    public async Task The_client_is_told_when_it_goes_on_from_an_evicted_image()
    {
        await using var router = await RouterHost.StartAsync();
        var first = await CreateAsync(router, new { type = "function_call_output", call_id = "1", output = new[] { Part(TestImages.Noise()) } });
        await router.Store.ChangeAsync("DELETE FROM response_images; UPDATE responses SET image_bytes = 0");
        Assert.Equal("images", (await router.SendAsync("/v1/responses", $"'input':'Why?','previous_response_id':'{first}'")).Ignored);
    }

    [Fact]
    public async Task The_file_of_a_URL_is_stored_once_it_was_fetched()
    {
        var item = ConversationItem.Read(JsonElement.Parse("""{"role":"user","content":[{"type":"input_image","image_url":"https://a.test/x"}]}"""), "input");
        Assert.Empty(await ResponseImages.CollectAsync([item], new(null), default));
        ((SentImage)item.Images[0].Source).File = new(TestImages.Noise());
        Assert.Equal(TestImages.Noise(), JsonSerializer.Deserialize<byte[]>(Assert.Single(await ResponseImages.CollectAsync([item], new(null), default)).Json.Span));
    }

    private static object Part(byte[] file) => new { type = "input_image", image_url = TestImages.DataUrl(file) };

    private static object Message(params byte[][] files) => new { role = "user", content = files.Select(Part) };

    private static async Task<string> CreateAsync(RouterHost router, params object[] input) =>
        (await router.AskAsync("/v1/responses", new { model = "mesh", input })).GetProperty("id").GetString()!;

    private static async Task AssertHistoryAsync(RouterHost router, string id, params byte[][] files)
    {
        var past = await router.Services.GetRequiredService<ResponseHistory>().LoadAsync(id, new(new("anybody:")), default);
        var loaded = await router.Services.GetRequiredService<IImageLoader>().LoadAsync([.. past.Items.SelectMany(item => item.Images)], null, default);
        Assert.Equal(files.Select(file => new ImageFile(file).Hash), loaded.Select(image => image.File!.Hash));
    }
}
