using System.Collections.Concurrent;
using Mesh.Contracts.Requests;
using Mesh.Testing;
using Mesh.Testing.Servers;
using Router.Api.Tests.Doors;
using Router.Api.Tests.Features.Governance;
using static Router.Api.Tests.Features.Tools.ToolMesh;

namespace Router.Api.Tests.Features.Tools;

/// <summary>The loop above each way of answering. These tests change their mesh, so they have one of their own.</summary>
public sealed class ToolSourceTests(ToolMesh shared) : IClassFixture<ToolMesh>
{
    private readonly ToolMesh _mesh = shared.Reset();

    [Fact]
    public async Task A_canary_asks_again_and_runs_no_call()
    {
        await using var _ = new Restart(_mesh);
        _mesh.Router.Client.DefaultRequestHeaders.Authorization = new("Bearer", _mesh.Admin);
        await _mesh.Router.GovernAsync(Configurations.Of(1, null, new(1, Configurations.Proposal, new())));

        await _mesh.PostAsync(Chat, $"'messages':[{{'role':'user','content':'CALL files__read lake;'}}],'tools':[{Files[..^1]},'allowed_tools':['read']}}]");
        await Signals.UntilAsync(() => _mesh.Router.Sessions.Meter.Read()!.Pairs!.Waiting == 0, "no question waits");

        Assert.True(_mesh.Prompts.Count > 2, $"{_mesh.Prompts.Count}");
        Assert.Single(_mesh.Server.Calls);
    }

    [Fact]
    public async Task A_machine_takes_over_no_answer_that_has_run_a_call()
    {
        await using var _ = new Restart(_mesh);
        await using var door = new CabledDoor();
        await using var local = await RouterHost.StartAsync(new ScriptedLoop(), door.AddTo);
        await door.StartAsync(_mesh.Router.Address, _mesh.Router.Node);
        const string Body = """{"model":"alpha","messages":[{"role":"user","content":"CALL web_search rome;"}],"web_search_options":{},"stream":""";

        _mesh.Say = prompt => prompt.Contains("of Italy") ? throw ApiErrors.Stopping() : null;
        foreach (var streams in (string[])["true}", "false}"])
            Assert.Contains("tool_already_ran", await door.AskAsync(Chat, Body + streams));

        Assert.Equal((0, 2), (door.LocalRequests, _mesh.Search.Queries.Count));
    }

    [Fact]
    public async Task A_race_runs_only_its_winners_call()
    {
        var (begun, both) = (0, new TaskCompletionSource());
        await using StandInServer first = await AddServerAsync("racer", AnswerAsync), second = await AddServerAsync("racer", AnswerAsync);
        await Signals.UntilAsync(async () => (await AskAsync("'Hi'}]")).Text.Contains("\"won\""), "both replicas race");

        var answer = await AskAsync($"'Birds?'}}],'tools':[{Files}]");

        Assert.Equal(("Herons.", 2), (answer["choices.0.message.content"], begun));
        Assert.Single(_mesh.Server.Calls);

        Task<Answer> AskAsync(string rest) => _mesh.PostAsync(Chat, $"'model':'racer','mesh':{{'race':2}},'messages':[{{'role':'user','content':{rest}");

        async Task AnswerAsync(StandInCall call)
        {
            await call.DeltaAsync(new { reasoning_content = "Hm." });
            var calls = call.Body["tools"] is not null && call.Body["messages"]!.AsArray().Count == 1;
            if (calls && Interlocked.Increment(ref begun) == 2)
                both.SetResult();
            await (calls ? both.Task.WaitAsync(call.Context.RequestAborted) : Task.CompletedTask);
            await (calls ? CallAsync(call, "files__read", """{"text":"lake"}""") : call.AnswerAsync("Herons."));
        }
    }

    [Fact]
    public async Task The_replica_that_takes_over_a_round_gets_the_result_and_no_call_runs_again()
    {
        var (withResult, ports) = (0, new ConcurrentDictionary<int, bool>());
        await using StandInServer first = await AddServerAsync("twin", AnswerAsync), second = await AddServerAsync("twin", AnswerAsync);
        await Signals.UntilAsync(async () => (await AskAsync("'mesh':{'race':2}")).Text.Contains("\"won\""), "both replicas answer");

        var answer = await AskAsync($"'tools':[{Files}]");

        Assert.Equal(("Herons.", 2), (answer["choices.0.message.content"], ports.Count));
        Assert.Single(_mesh.Server.Calls);

        Task<Answer> AskAsync(string rest) => _mesh.PostAsync(Chat, $"'model':'twin','messages':[{{'role':'user','content':'Birds?'}}],{rest}");

        async Task AnswerAsync(StandInCall call)
        {
            if (call.Body.ToJsonString().Contains("lake has herons"))
            {
                ports[call.Context.Connection.LocalPort] = true;
                await (Interlocked.Increment(ref withResult) == 1 ? call.ErrorAsync(503, "Stopping.") : call.AnswerAsync("Herons."));
                return;
            }
            await call.DeltaAsync(new { reasoning_content = "Hm." });
            await (call.Body["tools"] is null ? call.AnswerAsync("Hi.") : CallAsync(call, "files__read", """{"text":"lake"}"""));
        }
    }

    [Fact]
    public async Task Another_servers_model_is_told_of_a_name_that_it_made_up()
    {
        await using var server = await AddServerAsync("inventor", call => call.Body["messages"]!.AsArray().Count switch
        {
            1 => CallAsync(call, "made_up", "{}"),
            3 => CallAsync(call, "files__read", """{"text":"lake"}"""),
            _ => call.AnswerAsync("Herons."),
        });

        var answer = await _mesh.PostAsync(Chat, $"'model':'inventor','messages':[{{'role':'user','content':'Birds?'}}],'tools':[{Files}]");

        Assert.Equal(("failed completed", "Herons."), (answer.Each("mesh.calls", "status"), answer["choices.0.message.content"]));
        Assert.Equal("", answer["mesh.tool_warnings"]);
    }

    [Fact]
    public async Task Where_a_server_cannot_force_the_search_the_question_is_the_query()
    {
        await using var server = await AddServerAsync("talker", call => call.AnswerAsync(call.Body.ToJsonString().Contains("of Italy") ? "Rome [1]." : "Made up."));

        var answer = await _mesh.PostAsync(Messages,
            "'model':'talker','stream':true,'messages':[{'role':'user','content':'Which city?'}],'tools':[{'type':'web_search_20250305','name':'web_search'}]");

        Assert.Equal(("server_tool_useweb_search_tool_resulttext", "Rome [1]."), (answer["content_block.type"], answer["delta.text"]));
        Assert.Equal("Which city?", _mesh.Search.Queries.Single());
    }

    [Fact]
    public async Task Descriptions_that_do_not_fit_are_named_as_the_cause()
    {
        await using var server = await AddServerAsync("small", call =>
            call.ErrorAsync(400, "This model's maximum context length is 256 tokens. However, your request has 300 input tokens."));

        var answer = await _mesh.PostAsync(Chat, $"'model':'small','stream':true,'messages':[{{'role':'user','content':'Hi'}}],'tools':[{Files}]");

        Assert.Equal((400, "context_length_exceeded", "tools"), (answer.Status, answer["error.code"], answer["error.param"]));
        Assert.StartsWith("The descriptions of the 5 tools do not fit.", answer["error.message"]);
    }

    private static async Task CallAsync(StandInCall call, string name, string arguments)
    {
        await call.DeltaAsync(new { tool_calls = new[] { new { index = 0, id = "call_1", type = "function", function = new { name, arguments } } } });
        await call.EndAsync(5, "tool_calls");
    }

    private async Task<StandInServer> AddServerAsync(string model, Func<StandInCall, Task> answer)
    {
        var server = (await StandInServer.StartAsync()).AsVllm();
        (server.Models, server.Routes[Chat]) = ([model], answer);
        await _mesh.PostAsync("/mesh/experts", $"'id':'at-{server.Url.Port}','model_path':'server:{server.Url}'");
        await Signals.UntilAsync(async () => (await _mesh.GetAsync("/v1/models")).ToJsonString().Contains($"\"{model}\""), "the model is listed");
        return server;
    }

    private sealed class Restart(ToolMesh mesh) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await mesh.RestartAsync();
    }
}
