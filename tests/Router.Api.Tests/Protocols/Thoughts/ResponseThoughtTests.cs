using System.Net.Http.Json;
using System.Text.Json;

namespace Router.Api.Tests.Protocols.Thoughts;

public sealed class ResponseThoughtTests(ThinkingModel model) : IClassFixture<ThinkingModel>
{
    private const string Path = "/v1/responses", Answer = "<think>\n40 and 2.\n</think>\n\nIt is 42.";

    [Fact]
    public async Task A_thought_is_an_item_before_the_message()
    {
        await using var router = await model.StartAsync(Answer);
        var response = await router.AskAsync(Path, new { model = "mesh", input = "Hi", reasoning = new { effort = "low" } });
        var output = response.GetProperty("output");
        Assert.Equal(["reasoning", "message"], output.EnumerateArray().Select(i => i.GetProperty("type").GetString()));
        Assert.Equal("""[{"type":"reasoning_text","text":"40 and 2."}]""", output[0].GetProperty("content").GetRawText());
        Assert.Equal(0, output[0].GetProperty("summary").GetArrayLength());
        Assert.Equal("It is 42.", output[1].GetProperty("content")[0].GetProperty("text").GetString());
        Assert.True(response.GetProperty("usage").GetProperty("output_tokens_details").GetProperty("reasoning_tokens").GetInt32() > 0);
        Assert.Equal("low", response.GetProperty("reasoning").GetProperty("effort").GetString());
        Assert.EndsWith("assistant (low):\n", ThinkingModel.Prompt(router));
        // It goes back to the template with the next request.
        await router.AskAsync(Path, new { model = "mesh", input = "And?", previous_response_id = response.GetProperty("id").GetString() });
        Assert.Contains("assistant\n<think>40 and 2.</think>It is 42.", ThinkingModel.Prompt(router));
    }

    [Fact]
    public async Task A_thought_has_events_of_its_own()
    {
        await using var router = await model.StartAsync(Answer);
        using var answer = await router.Client.PostAsJsonAsync(Path, new { model = "mesh", input = "Hi", stream = true });
        var events = (await answer.Content.ReadAsStringAsync()).Split('\n').Where(line => line.StartsWith("data: ")).Select(line => JsonDocument.Parse(line[6..]).RootElement).ToArray();
        Assert.Equal(
            ["response.created", "response.in_progress",
             "response.output_item.added", "response.content_part.added", "response.reasoning_text.delta", "response.reasoning_text.done", "response.content_part.done", "response.output_item.done",
             "response.output_item.added", "response.content_part.added", "response.output_text.delta", "response.output_text.done", "response.content_part.done", "response.output_item.done",
             "response.completed"],
            events.Select(Type).Where((type, i) => i == 0 || type != Type(events[i - 1])));
        Assert.Equal("40 and 2.", string.Concat(events.Where(e => Type(e) == "response.reasoning_text.delta").Select(e => e.GetProperty("delta").GetString())));
        Assert.Equal("40 and 2.", events.Single(e => Type(e) == "response.reasoning_text.done").GetProperty("text").GetString());
        Assert.Equal("""{"type":"reasoning_text","text":"40 and 2."}""", events.First(e => Type(e) == "response.content_part.done").GetProperty("part").GetRawText());

        static string? Type(JsonElement e) => e.GetProperty("type").GetString();
    }

    [Fact]
    public async Task An_answer_that_ends_inside_of_a_thought_is_incomplete()
    {
        await using var router = await model.StartAsync("<think>40 and 2 and so on");
        var response = await router.AskAsync(Path, new { model = "mesh", input = "Hi", max_output_tokens = 8 });
        Assert.Equal("incomplete", response.GetProperty("status").GetString());
        Assert.Equal("reasoning", Assert.Single(response.GetProperty("output").EnumerateArray()).GetProperty("type").GetString());
    }

    [Fact]
    public async Task Thoughts_of_the_input_belong_to_the_item_behind_them()
    {
        await using var router = await model.StartAsync("Yes.");
        await router.AskAsync(Path, new
        {
            model = "mesh",
            input = new object[]
            {
                new { role = "user", content = "Hi" },
                new { type = "reasoning", id = "rs_1", summary = new[] { new { type = "summary_text", text = "A guest." } } },
                new { role = "assistant", content = "Hello." },
                new { type = "reasoning", id = "rs_2", summary = Array.Empty<object>(), content = new[] { new { type = "reasoning_text", text = "Nobody said it." } } },
                new { role = "user", content = "Hi" },
            },
        });
        var prompt = ThinkingModel.Prompt(router);
        Assert.Contains("assistant\n<think>A guest.</think>Hello.", prompt);
        Assert.DoesNotContain("Nobody", prompt);
    }
}
