using System.Net.Http.Json;
using System.Text.RegularExpressions;
using static Router.Api.Tests.Features.Attachments.FileRequests;

namespace Router.Api.Tests.Features.Attachments;

public sealed class ExcerptsTests
{
    [Theory, InlineData(Chat, 512), InlineData(Responses, 2048), InlineData(Messages, 8192)]
    public async Task A_long_file_is_searched_and_leaves_room_for_the_answer_and_for_a_small_one(string path, int context)
    {
        await using var router = await StartAsync(context);
        var body = Body(path, User(File(path, "long.txt", Long), File(path, "small.txt", "All of it."), "Was the zebra good in the morning?"));
        Assert.Equal(["long.txt"], (await router.AskAsync(path, body)).Note("searched_files"));
        Assert.Matches("(?s)only excerpts.*called Otto.*File: small.txt\n```\nAll of it.\n```", router.LastPrompt());
        Assert.InRange(router.Loop.Requests[^1].Prompt.Length, context / 3, context * 3 / 4);
        var numbers = Regex.Matches(router.LastPrompt(), @"Paragraph (\d+)").Select(match => int.Parse(match.Groups[1].Value)).ToList();
        Assert.Equal(numbers.Order(), numbers);

        using var stream = await router.Client.PostAsJsonAsync(path, body.With("stream", true));
        Assert.Equal("ignored: files", stream.Headers.GetValues("x-mesh-warning").Single());
        Assert.Contains("\"searched_files\":[\"long.txt\"]", await stream.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task An_excerpt_names_its_page()
    {
        await using var router = await StartAsync();
        await router.AskAsync(Chat, Body(Chat, User(File(Chat, "a.txt", Long.Replace("\n\n", "\f")), "Zebra?")));
        Assert.Contains("[Page 301]\nThe zebra is called Otto.", router.LastPrompt());
    }

    [Fact]
    public async Task Without_a_matching_word_each_file_is_read_from_its_start()
    {
        await using var router = await StartAsync();
        await router.AskAsync(Chat, Body(Chat, User(File(Chat, "a.txt", Long), File(Chat, "b.txt", Long), "Summarize")));
        Assert.Matches("(?s)a.txt.*Paragraph 0:.*Paragraph 5:.*b.txt.*Paragraph 0:.*Paragraph 5:", router.LastPrompt());
        Assert.DoesNotContain("Otto", router.LastPrompt());
    }

    [Fact]
    public async Task A_file_that_fits_begins_the_next_turn_as_it_began_this_one()
    {
        await using var router = await StartAsync();
        var first = User(File(Chat, "a.txt", Long[..2000]), "Why?");
        await router.AskAsync(Chat, Body(Chat, first));
        var prompt = router.LastPrompt();
        Assert.Empty((await router.AskAsync(Chat, Body(Chat, first, Yes, User("And?")))).Note("searched_files"));
        Assert.Contains(Long[..2000], prompt);
        Assert.StartsWith(prompt, router.LastPrompt());
    }

    [Fact]
    public async Task Excerpts_stand_with_a_later_question_and_outlast_the_turns_that_are_dropped()
    {
        await using var router = await StartAsync();
        var history = Enumerable.Range(0, 12).SelectMany(_ => new[] { Yes, User(Long[..600]) });
        var body = Body(Responses, [User(File(Responses, "a.txt", Long), "Hello"), .. history, Yes, User("Zebra?")]);
        await router.AskAsync(Responses, body.With("truncation", "auto"));
        Assert.DoesNotContain("Hello", router.LastPrompt());
        Assert.Matches("(?s)File: a.txt.*called Otto.*```\n\nZebra\\?", router.LastPrompt());
    }

    [Fact]
    public async Task Reading_ahead_reads_no_passage_of_a_long_file()
    {
        await using var router = await StartAsync();
        var answer = await router.AskAsync(Chat, Body(Chat, User(File(Chat, "a.txt", Long), "Paragraph")).With("mesh", new { read_ahead = true }));
        Assert.InRange(answer.GetProperty("usage").GetProperty("prompt_tokens").GetInt32(), 1, 100);
    }
}
