using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Testing.Servers;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Servers;

namespace Router.Api.Tests.Racing;

/// <summary>A race on four other servers that have the same model.</summary>
public sealed class ServerRaceTests : ServerTest, IAsyncLifetime
{
    private const string Race = $$""" {{Question}}, "mesh": {"race": 4} """, Content = "choices.0.message.content";

    private StandInServer[] _servers = [];

    async Task IAsyncLifetime.DisposeAsync()
    {
        await DisposeAsync();
        foreach (var server in _servers)
            await server.DisposeAsync();
    }

    [Fact]
    public async Task The_first_to_end_its_thought_answers_with_its_call_in_every_API()
    {
        await StartAsync();
        foreach (var (path, fields) in ServerAnswerTests.WithTools.Select(row => ($"{row[0]}", row[1])))
        {
            Lead(2, async call =>
            {
                await call.DeltaAsync(new { reasoning = "Pondering" });
                await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, function = new { name = "weather", arguments = """{"city":"Paris"}""" } } } });
                await call.EndAsync(9, "tool_calls");
            });
            var events = await AskAsync(path, $$""" {{fields}}, "stream": true, "mesh": {"race": 4} """);
            Assert.Contains("Paris", At(events, "choices.0.delta.tool_calls") + At(events, "message.tool_calls") + At(events, "delta"));
            var all = string.Concat(events.Select(one => one.ToJsonString()));
            Assert.True(all.Contains("Pondering") && all.Contains("\"won\"") && !all.Contains("Losing"), all);
        }
        await Signals.UntilAsync(() => _servers.Sum(server => server.Calls.Count(call => call.HasLeft)) == 12);
    }

    [Fact]
    public async Task Samples_have_their_own_seeds_and_the_next_turn_goes_to_the_winner()
    {
        await StartAsync();
        foreach (var winner in new[] { 3, 0, 2 })
        {
            var turn = $$"""{"role": "user", "content": "{{winner}} {{new string('x', 2000)}}"}""";
            Lead(winner, async call =>
            {
                foreach (var piece in new[] { "<think>", "Hm.", "</think>", "\n", "Yes" })
                    await call.TextAsync(piece);
                // With many more tokens than pieces, no speed is measured. So the clock has no say in the next turn.
                await call.EndAsync(99);
            });
            await AskAsync(Chat, $$""" "messages": [{{turn}}], "seed": 5, "temperature": 0, "mesh": {"race": 4} """);
            Assert.Equal(["5 0.0", "6 0.7", "7 0.7", "8 0.7"],
                _servers.Select(server => ChatsOf(server)[^1].Body).Select(body => $"{body["seed"]} {(double)body["temperature"]!:0.0}").Order());
            foreach (var (i, server) in _servers.Index())
                server.Routes[Chat] = call => call.AnswerAsync($"{i}");
            var next = await AskAsync(Chat, $$""" "messages": [{{turn}}, {"role": "assistant", "content": "Yes"}, {"role": "user", "content": "Why?"}] """);
            Assert.Equal($"{winner}", At(next, Content));
        }
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2), InlineData(3)]
    public async Task A_sample_that_fails_is_cut_off_or_does_not_reason_does_not_win(int winner)
    {
        await StartAsync();
        var ended = 0;
        Func<StandInCall, Task>[] losing =
        [
            async call => { await call.DeltaAsync(new { reasoning = "Hm" }); await call.ChunkAsync(new { error = new { message = "It broke." } }); },
            async call => { await call.DeltaAsync(new { reasoning = "Hm" }); await call.EndAsync(1, "length"); },
            call => call.AnswerAsync("Wrong"),
        ];
        Lead(winner, async call =>
        {
            await Signals.UntilAsync(() => ended == 3);
            await ThinkAsync(call, "Right");
        });
        foreach (var (server, script) in _servers.Where((_, i) => i != winner).Zip(losing))
            server.Routes[Chat] = async call =>
            {
                await Signals.UntilAsync(() => _servers.All(one => ChatsOf(one).Length > 0));
                await script(call);
                Interlocked.Increment(ref ended);
                Signals.Raise();
            };
        Assert.Equal("Right", At(await AskAsync(Chat, $"{Race}, \"stream\": true"), "choices.0.delta.content"));
        Assert.All(_servers, server => Assert.Single(ChatsOf(server)));
    }

    [Fact]
    public async Task If_all_samples_fail_another_server_still_answers_and_a_refusal_keeps_its_status()
    {
        await StartAsync();
        var calls = 0;
        foreach (var server in _servers)
            server.Routes[Chat] = async call =>
            {
                var number = Interlocked.Increment(ref calls);
                Signals.Raise();
                await Signals.UntilAsync(() => calls >= 2);
                await (number <= 2 ? call.ErrorAsync(500, "It broke.") : ThinkAsync(call, "Still here"));
            };
        Assert.Equal("Still here", At(await AskAsync(Chat, Race.Replace('4', '2')), Content));
        foreach (var server in _servers)
            server.Routes[Chat] = call => call.ErrorAsync(400, "The maximum context length is 8 tokens.");
        await RouterHost.ErrorAsync(await PostAsync(Chat, $"{Race}, \"stream\": true"), 400);
    }

    [Fact]
    public async Task A_server_that_answers_for_another_of_its_models_is_not_idle()
    {
        await StartAsync(""", "race": 4""");
        foreach (var server in _servers)
            server.Routes[Chat] = call => $"{call.Body["model"]}" == "other" ? call.StallAsync() : ThinkAsync(call, "Yes");
        _ = PostAsync(Chat, Question, "other");
        await Signals.UntilAsync(() => ChatsOf(First).Length == 1);
        Lead(1, call => ThinkAsync(call, "Yes"), racers: 3);
        // Only the first sample may share a server, as any request may.
        var samples = (await AskAsync(Chat, Question))[0]["mesh"]!["race"]!["samples"]!.AsArray();
        Assert.DoesNotContain(samples.Skip(1), sample => $"{sample!["replicas"]}".Contains($"{First.Url.Port}"));
        Router.Client.CancelPendingRequests();
    }

    [Fact, Trait("Suite", "Full")]
    public async Task The_command_measures_a_race_on_the_owners_questions()
    {
        await StartAsync(""", "race": 4""");
        foreach (var server in _servers)
            server.Routes[Chat] = async call =>
            {
                var seed = (int)call.Body["seed"]!;
                var calls = () => _servers.SelectMany(ChatsOf).Where(one => (int)one.Body["seed"]! == seed && (int?)one.Body["max_tokens"] != 1);
                // The second request with a seed is a race's first sample.
                await (seed % 16 == 2 ? ThinkAsync(call, "(A)") : seed % 16 == 0 && calls().Count() < 2 ? ThinkAsync(call, "(B)") : call.StallAsync());
            };
        var questions = Data.Write("questions.jsonl", string.Join('\n', Enumerable.Range(0, 12).Select(n => $$"""{"question": "{{n}}", "accept": "A"}""")));
        var line = new CommandLine($"{Router.Address}", Data.Path);
        JsonNode[] results = [JsonNode.Parse((await line.RunAsync("eval", "answers", "--model", "model", "--race", "4", "--questions", questions, "--json")).Output)!];
        Assert.Equal(("pays", "0", "100"), (At(results, "verdict.outcome"), At(results, "rows.0.percent"), At(results, "rows.1.percent")));
        Assert.Contains("'nope'", (await line.RunAsync("eval", "answers", "--model", "nope", "--race", "4", "--questions", questions)).Error);
        Assert.Contains("2 to 16", (await line.RunAsync("eval", "answers", "--race", "1")).Error);
        Assert.Contains("--parallel does not apply", (await line.RunAsync("eval", "answers", "--race", "4", "--parallel", "2")).Error);
    }

    private static async Task ThinkAsync(StandInCall call, string answer)
    {
        await call.DeltaAsync(new { reasoning = "Hm." });
        await call.AnswerAsync(answer);
    }

    /// <param name="entry">More fields of the last server's entry.</param>
    private async Task StartAsync(string entry = "")
    {
        _servers = [First, Second, (await StandInServer.StartAsync()).AsVllm(), (await StandInServer.StartAsync()).AsVllm()];
        First.Models = [StandInServer.Model, "other"];
        var entries = _servers.Select(server => $$"""{ "path": "server:{{server.Url}}" {{(server == _servers[^1] ? entry : "")}} }""");
        await RestartAsync(Data.Write("catalog.json", $$"""{ "experts": [{{string.Join(',', entries)}}] }"""));
    }

    /// <summary>One server follows the script once so many are asked. The others never end their thoughts.</summary>
    private void Lead(int winner, Func<StandInCall, Task> script, int racers = 4)
    {
        var before = _servers.Sum(server => ChatsOf(server).Length);
        foreach (var server in _servers)
            server.Routes[Chat] = async call =>
            {
                var leaving = call.StallAsync();
                await call.DeltaAsync(new { reasoning = "Losing" }).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await leaving;
            };
        _servers[winner].Routes[Chat] = async call =>
        {
            await Signals.UntilAsync(() => _servers.Sum(server => ChatsOf(server).Length) >= before + racers);
            await script(call);
        };
    }
}
