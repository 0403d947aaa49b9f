using System.Text.Json.Nodes;
using Mesh.Contracts.Experts;
using Mesh.Platform.Keys;
using Mesh.Pools;
using Mesh.Testing;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Features.Usage;
using Router.Api.Tests.Protocols.Thoughts;

namespace Router.Api.Tests.Racing;

public sealed class RaceTests(ThinkingModel model) : ThinkersTest(model)
{
    private const string Long = "<think>One, two, three, four, five, six.</think>Wrong", Short = "<think>Easy.</think>It is 42.";
    private const string Content = "choices.0.message.content", Delta = "choices.0.delta.content";

    [Theory, InlineData("alpha"), InlineData("mesh")]
    public async Task The_first_thought_to_end_answers_token_by_token_and_the_others_stop(string name)
    {
        await StartAsync();
        Lead(2, Short);
        var whole = await AskAsync(name: name);
        Assert.Equal(("It is 42.", "Easy.", "won"), (At(whole, Content), At(whole, "choices.0.message.reasoning_content"), At(whole, "mesh.race.outcome")));
        Assert.Equal("alpha thinking, m1 thinking, m2 ended*, m3 thinking", SamplesOf(whole));
        Assert.Equal($"{Thinker.TokensOf(Short).Length}", At(whole, "usage.completion_tokens"));
        Assert.All(Thinkers, one => Assert.Equal(0, one.Sessions));

        // The stream is that of the same answer without a race.
        const string Stream = """ "stream": true, "logprobs": true """;
        Lead(2, Short);
        var raced = await AskAsync($"{Race}, {Stream}", name);
        Array.ForEach(Thinkers, one => one.Say(Short));
        var alone = await AskAsync(Stream, name);
        Assert.Equal(alone.Select(one => $"{one["choices"]}"), raced.Select(one => $"{one["choices"]}"));
        Assert.Single(raced.Select(one => $"{one["id"]}").Distinct());
    }

    [Fact]
    public async Task The_winner_streams_before_its_answer_is_whole_and_another_replica_can_continue_it()
    {
        await StartAsync();
        var death = new TaskCompletionSource();
        Lead(2, Short);
        Thinkers[2].Before = (n, _) => n == Thinkers[2].Script.Length - 1 ? death.Task : Task.CompletedTask;
        WaitFor(4, Thinkers[2]);
        using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/chat/completions")
        {
            Content = new StringContent(BodyOf($"{Race}, \"stream\": true"), null, "application/json"),
        };
        using var response = await Router.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        var text = "";
        while (!text.Contains("It", StringComparison.Ordinal))
            text += At(Servers.ServerTest.EventsOf((await reader.ReadLineAsync())!), Delta);
        Assert.Equal([0, 0, 1, 0], Thinkers.Select(one => one.Sessions));
        Array.ForEach([Thinkers[0], Thinkers[1], Thinkers[3]], one => one.Say(Short));
        Router.Experts["m2"].Leave();
        death.SetException(new ExpertUnreachableException(Thinkers[2].Expert, "It is gone."));
        Assert.Equal("It is 42.", text + At(Servers.ServerTest.EventsOf(await reader.ReadToEndAsync()), Delta));
    }

    [Theory]
    [InlineData("7", "", "no_reasoning"), InlineData("<think>\n\n</think>7", "", "no_reasoning")]
    [InlineData("<think>Hm", "", "cut_off"), InlineData("<think>Hm.</think>", "", "cut_off")]
    [InlineData("<think>a b c d e f g h i j k l m n o p q r s t u v w x y z", """, "reasoning_budget": 16 """, "cut_off")]
    public async Task A_sample_that_skips_its_reasoning_or_is_cut_off_does_not_win(string text, string fields, string status)
    {
        await StartAsync();
        Lead(2, Short);
        var settled = new TaskCompletionSource();
        // A budget forces the closing mark, behind which the script goes on.
        Thinkers[1].Script = fields == "" ? Thinker.TokensOf(text) : [.. Thinker.TokensOf(text)[..16], .. Thinker.TokensOf("</think>7")];
        Thinkers[1].Before = (n, _) => Task.FromResult(n >= Thinkers[1].Script.Length && settled.TrySetResult());
        Thinkers[2].Before = (n, stop) => n > 0 ? Task.CompletedTask : settled.Task.WaitAsync(stop);
        WaitFor(4, Thinkers[1]);
        var answer = await AskAsync(Race + fields);
        Assert.Equal("It is 42.", At(answer, Content));
        Assert.Matches($"m1 ({status}|thinking), m2 ended\\*", SamplesOf(answer));
    }

    [Fact]
    public async Task Where_no_sample_can_win_the_first_answers()
    {
        await StartAsync();
        foreach (var one in Thinkers)
            one.Say($"I am {one.Expert}.");
        WaitFor(4, Thinkers);
        var answer = await AskAsync();
        Assert.Equal(("first", "true"), (At(answer, "mesh.race.outcome"), At(answer, "mesh.race.samples.0.chosen")));
        Assert.Equal($"I am {At(answer, "mesh.race.samples.0.replicas.0")}.", At(answer, Content));
    }

    [Fact]
    public async Task A_sample_with_a_schema_reasons_freely_and_the_winner_keeps_to_it()
    {
        await StartAsync();
        Lead(3, """<think>Easy.</think>{"a":1}""");
        var answer = await AskAsync($$""" {{Race}}, "enable_thinking": true, "response_format": {"type": "json_object"}, "stream": true """);
        Assert.Equal(("""{"a":1}""", "Easy."), (At(answer, Delta), At(answer, "choices.0.delta.reasoning_content")));
    }

    [Fact]
    public async Task Extra_samples_yield_to_requests_and_the_first_does_not()
    {
        await StartAsync();
        var go = new TaskCompletionSource();
        foreach (var one in Thinkers)
            (one.Script, one.Before) = (Thinker.TokensOf(Short), (n, stop) => n == 2 ? go.Task.WaitAsync(stop) : Task.CompletedTask);
        var racing = AskAsync();
        await Signals.UntilAsync(() => Thinkers.All(one => one.Sessions == 1));
        // A race adds no demand, so it wakes no fleet.
        Assert.Equal((1, 1), (Router.Pool.Queue.Running, Router.Services.GetRequiredService<ModelDirectory>().Demand.Read().Requests));
        var others = Thinkers[1..].Select(one => AskAsync("\"n\": 1", one.Expert.Value, question: "Other")).ToArray();
        await Signals.UntilAsync(() => Thinkers.Sum(one => one.Asked) == 7 && Thinkers.Sum(one => one.Sessions) == 4);
        go.SetResult();
        await Task.WhenAll(others);
        var answer = await racing;
        Assert.Equal(("It is 42.", "true", 3), (At(answer, Content), At(answer, "mesh.race.samples.0.chosen"), SamplesOf(answer).Split("yielded").Length - 1));
    }

    [Fact]
    public async Task A_request_takes_the_replica_of_an_extra_sample_and_not_that_of_the_first()
    {
        await StartAsync();
        Router.Experts["alpha"].Leave();
        Router.Experts["m3"].Leave();
        await Signals.UntilAsync(() => Router.Pool.Experts.Peers.Length == 2);
        Array.ForEach(Thinkers, one => one.Say(Short, stall: 0));
        _ = AskAsync();
        await Signals.UntilAsync(() => Thinkers.Sum(one => one.Sessions) == 2);
        var extra = Thinkers.Single(one => Router.Experts[one.Expert.Value].Load.IsLent);
        extra.Say("<think>Mine.</think>Here");
        Assert.Equal("Here", At(await AskAsync("\"n\": 1", question: "Other"), Content));
        Router.Client.CancelPendingRequests();
        await Signals.UntilAsync(() => Thinkers.All(one => one.Sessions == 0 && !Router.Experts[one.Expert.Value].Load.IsLent));
    }

    [Fact]
    public async Task Untrusted_and_busy_replicas_do_not_race_and_without_an_idle_one_the_answer_is_ordinary()
    {
        await StartAsync(own: 1);
        Lead(1, Short, racers: 2);
        Assert.Equal("alpha thinking, m1 ended*", SamplesOf(await AskAsync()));
        Assert.Equal(0, Thinkers[2].Asked + Thinkers[3].Asked);

        Array.ForEach(Thinkers, one => one.Say(Short));
        // Both, since the first sample may take a busy replica and leave the idle one to another sample.
        Router.Experts["alpha"].Load.OtherSessions = Router.Experts["m1"].Load.OtherSessions = 1;
        var answer = await AskAsync();
        Assert.Equal(("It is 42.", "alone", 3), (At(answer, Content), At(answer, "mesh.race.outcome"), Thinkers.Sum(one => one.Asked)));
        Assert.Contains("idle", At(answer, "mesh.race.reason"));
    }

    [Fact]
    public async Task A_sample_whose_machine_leaves_is_out_and_the_rest_race_on()
    {
        await StartAsync();
        Lead(2, Short);
        Thinkers[2].Before = (n, stop) => n > 0 ? Task.CompletedTask : Signals.UntilAsync(() => Thinkers[0] is { Asked: 1, Sessions: 0 }).WaitAsync(stop);
        var racing = AskAsync();
        await Signals.UntilAsync(() => Thinkers.All(one => one.Sessions == 1));
        Router.Experts["alpha"].Load.IsLeaving = true;
        Assert.Equal("alpha yielded, m1 thinking, m2 ended*, m3 thinking", SamplesOf(await racing));
    }

    [Fact]
    public async Task A_models_entry_lets_every_API_race_unless_the_request_cannot_or_says_no()
    {
        await StartAsync("\"race\": 4");
        foreach (var (path, body, text) in new[]
        {
            ("/v1/messages", BodyOf("\"max_tokens\": 99, \"thinking\": {\"type\": \"adaptive\"}"), "delta.text"),
            ("/api/chat", BodyOf("\"think\": true", "mesh"), "message.content"),
            ("/v1/responses", """{"model": "alpha", "input": "Hi"}""", "response.output.1.content.0.text"),
        })
        {
            Lead(1, Short);
            using var response = await Router.PostAsync(path, body.Insert(1, "\"stream\": true, "));
            var stream = await response.Content.ReadAsStringAsync();
            Assert.Equal("It is 42.", At(Servers.ServerTest.EventsOf(stream), text));
            Assert.Contains("\"outcome\":\"won\"", stream);
        }
        Array.ForEach(Thinkers, one => one.Say(Short));
        foreach (var (fields, sessions) in new[] { (""" "mesh": {"race": 1} """, 1), ("\"n\": 2", 2), ("\"enable_thinking\": false", 1) })
        {
            var before = Thinkers.Sum(one => one.Asked);
            Assert.Equal(("", before + sessions), (At(await AskAsync(fields), "mesh"), Thinkers.Sum(one => one.Asked)));
        }
    }

    [Fact]
    public async Task A_background_response_races_under_the_id_that_it_began_with()
    {
        await StartAsync();
        Lead(1, Short);
        using var begun = await Router.PostAsync("/v1/responses", $$"""{"model": "alpha", "input": "Hi", "background": true, {{Race}} }""");
        var (id, answer) = ($"{JsonNode.Parse(await begun.Content.ReadAsStringAsync())!["id"]}", Array.Empty<JsonNode>());
        await Signals.UntilAsync(async () => At(answer = [JsonNode.Parse(await Router.Client.GetStringAsync($"/v1/responses/{id}"))!], "status") == "completed");
        Assert.Equal((id, "It is 42.", "won"), (At(answer, "id"), At(answer, "output.1.content.0.text"), At(answer, "mesh.race.outcome")));
    }

    [Fact]
    public async Task What_a_race_cannot_give_is_refused()
    {
        await StartAsync();
        foreach (var (fields, parameter) in new[]
        {
            ($"{Race}, \"n\": 2", "n"), (""" "mesh": {"race": 17} """, "mesh.race"), (""" "mesh": {"race": true} """, "mesh.race"),
            (""" "mesh": {"race": 2, "consensus": 3} """, "mesh.race"),
        })
        {
            var error = await RouterHost.ErrorAsync(await Router.PostAsync("/v1/chat/completions", BodyOf(fields)), 400);
            Assert.Equal(parameter, error.GetProperty("param").GetString());
        }
        Assert.Equal(0, Thinkers.Sum(one => one.Asked));
    }

    [Fact]
    public async Task A_halt_ends_all_samples()
    {
        await StartAsync();
        Array.ForEach(Thinkers, one => one.Say(Long, stall: 3));
        var asking = Router.PostAsync("/v1/chat/completions", BodyOf(Race));
        await Signals.UntilAsync(() => Thinkers.All(one => one.Sessions == 1));
        await Router.Node.HaltAsync("halt", default);
        Assert.Contains("mesh_halted", (await RouterHost.ErrorAsync(await asking, 503)).ToString());
        Assert.All(Thinkers, one => Assert.Equal(0, one.Sessions));
    }

    [Fact]
    public async Task A_budget_pays_for_all_samples_and_makes_a_race_smaller()
    {
        var keys = new ApiKeyFile(Path.Combine(Data.Path, "api-keys"));
        var key = keys.Add("sam", limits: new() { TokensPerDay = 1200 });
        await StartAsync(settings: [$"--Mesh:ApiKeysFile={keys.FilePath}"]);
        Array.ForEach(Thinkers, one => one.Say(Short));
        WaitFor(2, Thinkers);
        var reply = await Router.CallAsync(key, KeyCalls.Chat, $"'model': 'alpha', {KeyCalls.Hi}, 'max_tokens': 500, 'mesh': {{'race': 4}}");
        var samples = reply.Json.GetProperty("mesh").GetProperty("race").GetProperty("samples").EnumerateArray().ToList();
        var prompt = reply.Json.GetProperty("usage").GetProperty("prompt_tokens").GetInt32();
        Assert.Equal(2, samples.Count);
        Assert.Equal(prompt + reply.Tokens + samples.Single(one => !one.GetProperty("chosen").GetBoolean()).GetProperty("tokens").GetInt32(), await Router.SpentAsync(key));
    }

    /// <summary>One replica writes this once all have begun. The others stall in their thoughts.</summary>
    private void Lead(int winner, string text, int racers = 4)
    {
        Array.ForEach(Thinkers, one => one.Say(Long, stall: 8));
        Thinkers[winner].Say(text);
        WaitFor(racers, Thinkers[winner]);
    }
}
