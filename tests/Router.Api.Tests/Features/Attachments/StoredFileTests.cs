using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Router.Api.Tests.Features.Memory;
using Router.Api.Tests.Protocols.Reading.Images;
using Router.Api.Tests.State;
using static Router.Api.Tests.Features.Attachments.FileRequests;

namespace Router.Api.Tests.Features.Attachments;

public sealed class StoredFileTests
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task A_stored_response_keeps_its_files_apart_from_its_items_for_later_turns_and_lists(bool background)
    {
        await using var router = await StartAsync();
        var image = new { type = "input_image", image_url = TestImages.DataUrl(TestImages.Noise()) };
        var sent = User(File(Responses, "small.txt", "Inline."), File(Responses, "long.txt", Long), image);
        var body = Body(Responses, sent, User("Hello")).With("background", background).With("stream", true);
        var events = await (await router.Client.PostAsJsonAsync(Responses, body)).Content.ReadAsStringAsync();
        var id = Regex.Match(events, @"resp_\w+").Value;
        Assert.Contains("Inline.", router.LastPrompt());
        Assert.InRange(JsonSerializer.Serialize(await router.Responses.LoadAsync(id, default)).Length, 100, 8000);

        await router.AskAsync(Responses, new { input = "Zebra?", previous_response_id = id });
        Assert.Matches("(?s)Inline\\..*called Otto", router.LastPrompt());
        var item = (await router.Client.GetFromJsonAsync<JsonElement>($"{Responses}/{id}/input_items")).GetProperty("data")[1];
        Assert.True(JsonElement.DeepEquals(JsonSerializer.SerializeToElement(sent).GetProperty("content"), item.GetProperty("content")));

        var copy = await router.AskAsync(Responses, Body(Responses, new { type = "item_reference", id = item.GetProperty("id") }, User("Hello")));
        (await router.Client.DeleteAsync($"{Responses}/{id}")).EnsureSuccessStatusCode();
        await router.AskAsync(Responses, new { input = "Zebra?", previous_response_id = copy.GetProperty("id") });
        Assert.Contains("called Otto", router.LastPrompt());
    }

    [Fact]
    public async Task An_uploaded_file_is_read_only_for_its_owner_and_only_until_it_is_deleted()
    {
        using var data = new TemporaryFolder();
        var keys = new ApiKeyFile(Path.Combine(data.Path, "api-keys"));
        var (ann, bob) = (keys.Add("ann"), keys.Add("bob"));
        await using var router = await RouterHost.StartAsync(settings: $"--Mesh:ApiKeysFile={keys.FilePath}");
        using var form = new MultipartFormDataContent { { new StringContent("user_data"), "purpose" }, { new StringContent(
            "Secret."), "file", "a.txt" } };
        var id = (await (await router.As(ann).PostAsync("/v1/files", form)).Content.ReadFromJsonAsync<JsonElement>()).GetProperty("id").GetString();
        var asked = User(new { type = "file", file = new { file_id = id } });
        await router.AskAsync(Chat, Body(Chat, asked));
        Assert.Contains("File: a.txt\n```\nSecret.\n```", router.LastPrompt());

        await AssertUnknownAsync(bob);
        (await router.As(ann).DeleteAsync($"/v1/files/{id}")).EnsureSuccessStatusCode();
        await AssertUnknownAsync(ann);

        async Task AssertUnknownAsync(string key)
        {
            await RouterHost.ErrorAsync(await router.As(key).PostAsJsonAsync(Chat, Body(Chat, asked)), 404);
            Assert.StartsWith(id, Assert.Single((await router.AskAsync(Chat, Body(Chat, asked, Yes, User("And?")))).Note("file_warnings")));
            Assert.DoesNotContain("Secret", router.LastPrompt());
        }
    }

    [Fact]
    public async Task An_evicted_file_is_a_note_and_a_warning()
    {
        await using var router = await StartAsync();
        var first = await router.AskAsync(Responses, Body(Responses, User(File(Responses, "long.txt", Long))));
        await router.Store.ChangeAsync("DELETE FROM response_images; UPDATE responses SET image_bytes = 0");
        var next = await router.AskAsync(Responses, new { input = "Zebra?", previous_response_id = first.GetProperty("id") });
        Assert.Matches("^long.txt: .*no longer stored", Assert.Single(next.Note("file_warnings")));
    }
}
