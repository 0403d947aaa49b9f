using System.Net.Http.Json;
using System.Text.Json;
using Mesh.Contracts.Steps;
using Mesh.Features.Attachments;
using Mesh.Platform.Keys;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Memory;
using static Router.Api.Tests.Features.Attachments.FileRequests;

namespace Router.Api.Tests.Features.Attachments;

public sealed class AttachmentStageTests
{
    [Theory, InlineData(Chat), InlineData(Responses), InlineData(Messages)]
    public async Task The_model_reads_the_name_and_the_pages_in_a_fence_that_the_text_cannot_end(string path)
    {
        await using var router = await RouterHost.StartAsync();
        using var response = await router.Client.PostAsJsonAsync(path, Body(path, User(File(path, "my\nnotes.txt", "One ````\fTwo"), "Why?")));
        Assert.Equal("external", response.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-label").Single());
        Assert.False(response.Headers.Contains("x-mesh-warning"));
        Assert.Contains("File: my notes.txt\n`````\n[Page 1]\nOne ````\n\n[Page 2]\nTwo\n`````\n\nWhy?", router.LastPrompt());
    }

    [Fact]
    public async Task A_document_may_be_text_or_blocks_with_a_context_and_may_be_a_result()
    {
        await using var router = await RouterHost.StartAsync();
        var text = new { type = "document", title = "Minutes", context = "Of May", source = new { type = "text", data = "We met." } };
        object[] content = [new { type = "text", text = "One" }, new { type = "text", text = "Two" }, new { type = "image" }];
        var blocks = new { type = "document", source = new { type = "content", content } };
        var result = new { type = "tool_result", tool_use_id = "1", content = new[] { File(Messages, "a.txt", "Found.") } };
        var answer = await router.AskAsync(Messages, Body(Messages, User(text, blocks), Yes, User(result)));
        Assert.Contains("File: Minutes\nContext: Of May\n```\nWe met.\n```\n\nFile: document\n", router.LastPrompt());
        Assert.Contains("One\n\nTwo", router.LastPrompt());
        Assert.Contains("File: a.txt\n```\nFound.\n```", router.LastPrompt());
        Assert.Equal(["document: Its images are left out."], answer.Note("file_warnings"));
    }

    [Theory, InlineData(Chat), InlineData(Responses), InlineData(Messages)]
    public async Task An_unreadable_file_is_refused_in_the_question_and_is_a_note_and_a_warning_in_the_history(string path)
    {
        await using var router = await RouterHost.StartAsync();
        var asked = User(Encoded(path, "a.pdf", "/home/ann/a.pdf"), "Why?");
        var error = (await (await router.Client.PostAsJsonAsync(path, Body(path, asked))).Content.ReadFromJsonAsync<JsonElement>())
            .GetProperty("error");
        Assert.Equal("invalid_request_error", error.GetProperty("type").GetString());
        Assert.StartsWith("The file 'a.pdf' cannot be read. It is not valid base64.", error.GetProperty("message").GetString());

        using var response = await router.Client.PostAsJsonAsync(path, Body(path, asked, Yes, User("And?")));
        Assert.Equal("ignored: files", response.EnsureSuccessStatusCode().Headers.GetValues("x-mesh-warning").Single());
        Assert.StartsWith("a.pdf: The file is left out. It is not",
            Assert.Single((await response.Content.ReadFromJsonAsync<JsonElement>()).Note("file_warnings")));
        Assert.Contains("File: a.pdf\n[The file is left out. It is not valid base64.", router.LastPrompt());
    }

    [Theory]
    [InlineData(Responses, """{"type":"input_file","file_url":"https://a.test/a.pdf"}""", "downloads no files")]
    [InlineData(Messages, """{"type":"document","source":{"type":"url","url":"https://a.test/a.pdf"}}""", "downloads no files")]
    [InlineData(Messages, """{"type":"document","source":7}""", "an object")]
    [InlineData(Chat, """{"type":"file","file":{"file_data":7}}""", "a string")]
    [InlineData(Chat, """{"type":"file","file":{"filename":"a.txt"}}""", "file.file_data")]
    [InlineData(Responses, """{"type":"input_file","file_data":""}""", "empty")]
    public async Task A_part_that_gives_no_file_says_why(string path, string part, string cause)
    {
        await using var router = await RouterHost.StartAsync();
        var asked = User(JsonElement.Parse(part));
        using var response = await router.Client.PostAsJsonAsync(path, Body(path, asked));
        Assert.Equal(400, (int)response.StatusCode);
        Assert.Contains(cause, await response.Content.ReadAsStringAsync());
        Assert.Contains(cause, Assert.Single((await router.AskAsync(path, Body(path, asked, Yes, User("And?")))).Note("file_warnings")));
    }

    [Fact]
    public async Task Beyond_the_limit_the_oldest_files_are_left_out_and_a_question_is_refused()
    {
        await using var router = await StartAsync(context: 16384);
        object[] files = [.. Enumerable.Repeat(File(Chat, "new.txt", "Hi"), FileLoader.MaxFiles)];
        var answer = await router.AskAsync(Chat, Body(Chat, User(File(Chat, "old.txt", "Hi")), Yes, User(files)));
        Assert.Matches("^old.txt: .*too many files", Assert.Single(answer.Note("file_warnings")));
        var error = await RouterHost.ErrorAsync(await router.Client.PostAsJsonAsync(Chat, Body(Chat, User([.. files, files[0]]))), 400);
        Assert.Equal("invalid_file", error.GetProperty("code").GetString());
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Counts_and_templates_have_the_text_that_an_answer_gets(bool isLong)
    {
        await using var router = await StartAsync();
        Dictionary<string, object> BodyOf(string path) => Body(path, User(File(path, "a.txt", isLong ? Long : "Short."), "The zebra?"));
        await router.AskAsync(Messages, BodyOf(Messages).With("max_tokens", 9));
        var tokens = router.Loop.Requests[^1].Prompt.Length;
        Assert.Equal(tokens, (await router.AskAsync($"{Messages}/count_tokens", BodyOf(Messages))).GetProperty("input_tokens").GetInt32());
        Assert.Equal(tokens, (await router.AskAsync("/v1/tokenize", BodyOf(Chat))).GetProperty("count").GetInt32());
        Assert.Contains(isLong ? "Otto" : "Short.", (await router.AskAsync("/apply-template", BodyOf(Chat))).GetProperty("prompt").GetString());
    }

    [Theory, InlineData("user", CacheKind.PublicSaved), InlineData("system", CacheKind.InMemory)]
    public async Task The_prompt_cache_does_not_save_a_file_to_the_disk(string role, CacheKind kind)
    {
        await using var router = await RouterHost.StartAsync();
        await router.AskAsync(Chat, Body(Chat, new { role, content = new[] { File(Chat, "a.txt", "Secret.") } }, User("Why?")));
        Assert.Equal(kind, router.Loop.Requests[^1].Scope.Kind);
    }

    [Fact]
    public async Task A_text_is_cached_once_for_each_user_and_goes_with_that_user()
    {
        using var data = new TemporaryFolder();
        var keys = new ApiKeyFile(Path.Combine(data.Path, "api-keys"));
        var (admin, ann, bob) = (keys.Add("lead", ApiKeyRole.Admin), keys.Add("ann"), keys.Add("bob"));
        await using var router = await RouterHost.StartAsync(settings: $"--Mesh:ApiKeysFile={keys.FilePath}");
        var cache = router.Services.GetRequiredService<DocumentCache>();
        foreach (var key in new[] { ann, ann, bob })
            (await router.As(key).PostAsJsonAsync(Chat, Body(Chat, User(File(Chat, "a.txt", "Same."))))).EnsureSuccessStatusCode();
        Assert.Equal(2, cache.Count);
        (await router.As(admin).DeleteAsync("/mesh/users/ann")).EnsureSuccessStatusCode();
        Assert.Equal(1, cache.Count);
    }

    [Theory, InlineData(Chat), InlineData(Responses), InlineData(Messages)]
    public async Task Base64_does_not_count_as_text_but_a_document_of_text_does(string path)
    {
        await using var router = await RouterHost.StartAsync(settings: "--Mesh:Router:MaxBodyBytes=4096");
        Assert.Equal(["a.txt"], (await router.AskAsync(path, Body(path, User(File(path, "a.txt", Long))))).Note("searched_files"));
        var text = new { type = "document", source = new { type = "text", data = Long } };
        Assert.Equal(413, (int)(await router.Client.PostAsJsonAsync(path, Body(path, User(text)))).StatusCode);
    }
}
