using Mesh.Testing;
using Mesh.Testing.Servers;

namespace Router.Api.Tests.Consensus;

public sealed class ConsensusTests : PanelTest
{
    private const string Escalates = """ "escalate": "big" """, Prose = "The sea is wide and grey. Gulls circle above the waves.";

    [Fact]
    public async Task Every_API_gets_one_whole_answer_with_the_winning_result()
    {
        const string Prompt = """ "prompt": "Hi" """;
        await StartAsync();
        Say("41", "The answer is 42.", "42.0");
        foreach (var (path, fields, whole, streamed) in new[]
        {
            (Chat, Question, Content, "choices.0.delta.content"), ("/v1/completions", Prompt, "choices.0.text", "choices.0.text"),
            ("/v1/responses", """ "input": "Hi" """, "output.0.content.0.text", "delta"), ("/v1/messages", Question, "content.0.text", "delta.text"),
            ("/api/chat", Question, "message.content", "message.content"), ("/api/generate", Prompt, "response", "response"), ("/completion", Prompt, "content", "content"),
        })
        {
            var answer = await AskAsync(path, $"{fields}, \"stream\": false", "panel");
            Assert.Equal(("The answer is 42.", "panel", "b", "42"), (At(answer, whole), At(answer, "model"), Report(answer, "model"), Report(answer, "result")));
            var events = await AskAsync(path, $"{fields}, \"stream\": true", "panel");
            Assert.Equal("The answer is 42.", At(events, streamed));
            Assert.Contains(events, one => one.ToJsonString().Contains("\"agreement\""));
        }
        Assert.Contains("panel", await NamesAsync());
    }

    [Fact]
    public async Task The_last_member_is_stopped_when_it_cannot_change_the_outcome()
    {
        await StartAsync();
        Scripts["b"] = Scripts["c"] = async call =>
        {
            await Signals.UntilAsync(() => ChatsOf(First).Length == 3);
            await call.AnswerAsync("B");
        };
        var answer = await VoteAsync();
        Assert.Equal(("agreed", "1", "stopped answered answered"), (Report(answer, "outcome"), Report(answer, "agreement"), OfMembers(answer, "status")));
        await Signals.UntilAsync(() => First.Calls.Any(call => call.HasLeft));
    }

    [Fact]
    public async Task The_best_member_answers_where_all_differ_or_nothing_can_be_compared()
    {
        await StartAsync(""" "weights": {"b": 1.5} """);
        Say("A", "B", "C");
        var answer = await VoteAsync();
        Assert.Equal(("B", "disagreed"), (At(answer, Content), Report(answer, "outcome")));
        Assert.Equal(("0.333", "A B C", "false true false"), (Report(answer, "agreement"), OfMembers(answer, "result"), OfMembers(answer, "chosen")));
        Say("Sure!", Prose, Prose + " Again.");
        answer = await VoteAsync();
        Assert.Equal((Prose, "not_compared", ""), (At(answer, Content), Report(answer, "outcome"), Report(answer, "agreement")));
    }

    [Theory, InlineData(""), InlineData(Escalates)]
    public async Task Open_text_of_the_best_member_is_sent_without_waiting_for_the_others(string fields)
    {
        await StartAsync(fields);
        Say(Prose);
        var answer = await VoteAsync();
        Assert.Equal((Prose, "not_compared", "answered stopped stopped"), (At(answer, Content), Report(answer, "outcome"), OfMembers(answer, "status")));
    }

    [Fact]
    public async Task A_tie_of_samples_goes_to_the_shorter_thought_and_a_tie_of_models_does_not()
    {
        await StartAsync();
        Scripts["a"] = Scripts["b"] = Scripts["c"] = async call =>
        {
            var number = (int)call.Body["seed"]! + $"{call.Body["model"]}"[0] - 'a';
            for (var i = 0; i < new[] { 9, 3, 0 }[number]; i++)
                await call.DeltaAsync(new { reasoning = "Hm" });
            await call.TextAsync($"{number}");
            await call.EndAsync(10);
        };
        Assert.Equal("1", At(await AskAsync(Chat, $$""" {{Question}}, "seed": 0, "mesh": {"consensus": 3} """, "a"), Content));
        Assert.Equal("0", At(await VoteAsync($"{Question}, \"seed\": 0"), Content));
    }

    [Fact]
    public async Task A_failed_member_only_loses_its_vote()
    {
        await StartAsync();
        Say(null, "2", "3");
        Scripts["a"] = FailAsync;
        var answer = await VoteAsync();
        Assert.Equal(("2", "failed answered answered"), (At(answer, Content), OfMembers(answer, "status")));
        Assert.Contains("It broke.", Report(answer, "members.0.error"));
        Scripts["b"] = Scripts["c"] = FailAsync;
        await RouterHost.ErrorAsync(await PostAsync(Chat, $"{Question}, \"stream\": true", "panel"), 503);
    }

    [Fact]
    public async Task JSON_is_compared_by_value()
    {
        const string Winning = """{ "days": 2.0, "city": "Paris" }""";
        await StartAsync();
        Say("""{"city":"Rome","days":2}""", Winning, """{"city":"Paris","days":2}""");
        Assert.Equal(Winning, At(await VoteAsync($$""" {{Question}}, "response_format": {"type": "json_object"} """), Content));
    }

    [Fact]
    public async Task Calls_are_compared_by_value_and_come_with_their_reasoning()
    {
        await StartAsync();
        (Scripts["a"], Scripts["b"], Scripts["c"]) = (Call("""{"city":"Rome"}"""), Call("""{"days":2,"city":"Paris"}"""), Call("""{ "city": "Paris", "days": 2.0 }"""));
        foreach (var (path, fields) in Servers.ServerAnswerTests.WithTools.Select(row => ($"{row[0]}", row[1])))
        {
            var events = await AskAsync(path, $"{fields}, \"stream\": true", "panel");
            Assert.Contains("Paris", At(events, "choices.0.delta.tool_calls") + At(events, "message.tool_calls") + At(events, "delta"));
            Assert.Contains(events, one => one.ToJsonString().Contains("Pondering"));
        }

        static Func<StandInCall, Task> Call(string arguments) => async call =>
        {
            await call.DeltaAsync(new { reasoning = "Pondering" });
            await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, function = new { name = "weather", arguments } } } });
            await call.EndAsync(9, "tool_calls");
        };
    }

    [Fact]
    public async Task Only_a_disagreement_goes_to_the_larger_model()
    {
        await StartAsync(Escalates);
        foreach (var same in new[] { "1", Prose })
        {
            Say(same, same, same, "9");
            Assert.Equal(same, At(await VoteAsync(), Content));
        }
        Assert.DoesNotContain(ChatsOf(First), call => $"{call.Body["model"]}" == "big");
        Say("1", "2", null);
        var answer = await VoteAsync();
        Assert.Equal(("9", "escalated", "big", "0.5"), (At(answer, Content), Report(answer, "outcome"), Report(answer, "model"), Report(answer, "agreement")));
    }

    [Fact]
    public async Task If_the_larger_model_fails_the_vote_is_held_to_its_end()
    {
        await StartAsync(Escalates);
        Say("1", "2");
        Scripts["big"] = call =>
        {
            Say("1", "2", "2");
            return FailAsync(call);
        };
        var answer = await VoteAsync();
        Assert.Equal(("2", "0.667", "failed"), (At(answer, Content), Report(answer, "agreement"), Report(answer, "escalation.status")));
    }

    [Fact]
    public async Task Samples_differ_also_for_a_request_with_a_seed_at_temperature_zero()
    {
        await StartAsync();
        Scripts["a"] = call => call.AnswerAsync($"[{call.Body["seed"]},{(double)call.Body["temperature"]!:0.0}]");
        var answer = await AskAsync(Chat, $$""" {{Question}}, "temperature": 0, "seed": 5, "mesh": {"consensus": 3} """, "a");
        Assert.Equal("[5,0] [6,0.7] [7,0.7]", OfMembers(answer, "result"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_halt_or_a_client_that_leaves_ends_all_members(bool halts)
    {
        await StartAsync();
        Say("1");
        var asking = PostAsync(Chat, Question, "panel");
        await Signals.UntilAsync(() => ChatsOf(First).Length == 3);
        if (halts)
        {
            await Router.Node.HaltAsync("halt", default);
            Assert.Contains("mesh_halted", (await RouterHost.ErrorAsync(await asking, 503)).ToString());
        }
        else
            Router.Client.CancelPendingRequests();
        await Signals.UntilAsync(() => First.Calls.Count(call => call.HasLeft) == 2);
    }

    [Fact]
    public async Task What_a_consensus_cannot_give_is_refused_before_anybody_is_asked()
    {
        await StartAsync();
        foreach (var (model, fields, parameter) in new[]
        {
            ("panel", """ "n": 2 """, "n"), ("panel", """ "logit_bias": {"5": 1} """, "logit_bias"), ("panel", """ "mesh": {"consensus": 3} """, "mesh.consensus"),
            ("panel", """ "mesh": {"experts": ["a"]} """, "mesh.experts"), ("panel", """ "mesh": {"escalate": "panel"} """, "mesh.escalate"),
            ("a", """ "mesh": {"consensus": 17} """, "mesh.consensus"), ("a", """ "mesh": {"escalate": "big"} """, "mesh.escalate"),
        })
            Assert.Equal(parameter, (await RouterHost.ErrorAsync(await PostAsync(Chat, $"{Question}, {fields}", model), 400)).GetProperty("param").GetString());
        await RouterHost.ErrorAsync(await PostAsync("/v1/embeddings", """ "input": "Hi" """, "panel"), 400);
        Assert.Empty(ChatsOf(First));
    }
}
