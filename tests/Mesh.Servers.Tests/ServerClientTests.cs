using Mesh.Contracts.Servers;
using Mesh.Servers.Wire;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests;

public sealed class ServerClientTests : ScriptedTest
{
    [Fact]
    public async Task An_unknown_server_gets_only_the_fields_of_OpenAI()
    {
        Assert.Equal("Rome.", await Client.TextAsync(Ask.Greedy() with { WantsEarlyUsage = true, KeepAlive = TimeSpan.Zero, ReasoningBudget = 2 }));
        Assert.Equal(["max_tokens", "messages", "model", "stream", "stream_options", "temperature"], Server.Calls.Last().Body.Select(field => field.Key).Order());
        Assert.All(Server.Calls, call => Assert.Equal(Ask.Via, call.Via));
        Assert.Single(Server.Calls.DistinctBy(call => call.Connection));
        await Client.RefusesAsync("top_k", Ask.Greedy() with { Options = new() { ["top_k"] = 5 } });
    }

    [Fact]
    public async Task An_answer_that_shows_an_ignored_field_is_refused()
    {
        await Client.RefusesAsync("logprobs", Ask.Greedy() with { LogProbabilities = 0 });
        await Client.RefusesAsync("response_format", Ask.Greedy() with { Schema = Ask.City });
        await Client.RefusesAsync("tool_choice", Ask.Greedy() with { Tools = [Ask.Weather], MustCall = true });
        Server.AsVllm().Routes[StandInServer.Chat] = call => call.AnswerAsync("It is Rome");
        using var echoing = Ask.Client(Server.Url);
        await echoing.RefusesAsync("continue_final_message", Ask.Greedy().After("It is"));
    }

    [Fact]
    public async Task Another_mesh_gets_every_option_and_is_asked_only_under_v1()
    {
        var list = Server.Routes["/v1/models"];
        Server.Routes["/v1/models"] = call =>
        {
            call.Context.Response.Headers["x-mesh-via"] = "other";
            return list(call);
        };
        await Client.AllAsync(Ask.Greedy() with { Options = new() { ["top_a"] = 0.5 } });
        Assert.Equal(0.5, (double?)Server.Calls.Last().Body["top_a"]);
        Assert.All(Server.Calls, call => Assert.StartsWith("/v1/", call.Path));
    }

    [Theory]
    [InlineData(508, true, "It is this mesh itself. A mesh cannot be its own member.")]
    [InlineData(503, false, "It is still loading its model.")]
    [InlineData(307, false, "It redirects to another address. Give the mesh that address instead.")]
    [InlineData(200, false, "It sent no list of models.")]
    public async Task After_a_failed_listing_the_program_is_detected_again(int status, bool isRefusal, string message)
    {
        await Client.ListAsync(default);
        Server.Routes["/v1/models"] = call =>
        {
            call.Context.Response.Headers.Location = "/other";
            return call.ErrorAsync(status, "Loading model");
        };
        var fault = await FailsAsync(Client.ListAsync(default));
        Assert.Equal((isRefusal, message), (fault.IsRefusal, fault.Message));
        Server.AsVllm();
        Assert.Equal("vLLM", (await Client.ListAsync(default)).Program);
    }

    [Fact]
    public async Task A_wrong_key_is_a_refusal_even_if_the_list_is_open()
    {
        Server.Key = "other";
        Assert.True((await FailsAsync(Client.ListAsync(default))).IsRefusal);
    }

    [Fact]
    public async Task A_listing_that_stalls_fails_only_if_the_answers_stall_too()
    {
        var (events, call) = await BeginAsync(Ask.Greedy());
        var (held, listing) = (HoldAsync("/v1/models"), Client.ListAsync(default));
        await Task.WhenAll(held, call.TextAsync("b"), events.MoveNextAsync().AsTask());
        Time.Advance(ServerLimits.ListTimeout);
        Assert.Single((await listing).Models);
        listing = Client.ListAsync(default);
        Time.Advance(ServerLimits.ListTimeout);
        await FailsAsync(listing);
        Server.Routes["/v1/models"] = busy => busy.ErrorAsync(429, "Busy");
        Assert.Single((await Client.ListAsync(default)).Models);
    }

    [Fact]
    public async Task Names_and_errors_lose_keys_addresses_and_control_characters()
    {
        Server.Models = [$"a\e{Key}", "", .. Enumerable.Range(0, 999).Select(i => $"{i}")];
        Assert.True((await Client.ListAsync(default)).Models is [{ Name: "a[key]" }, { Name: "0" }, ..] and { Count: <= ServerListing.MaxModels });
        Answer(call => call.ChunkAsync(new { error = $"\a{Key}\nat {Server.Url}" }));
        Assert.Equal("It reported an error: [key] at [address]", (await FailsAsync(Client.AllAsync(Ask.Greedy("a[key]")))).Message);
        Assert.Equal(Server.Models[0], (string?)Server.Calls.Last().Body["model"]);
    }

    [Fact]
    public async Task Cloud_models_are_left_out_and_details_are_read_once_for_a_digest()
    {
        Server.Routes["/api/version"] = call => call.JsonAsync(new { version = "0.24.0" });
        Server.Routes["/api/ps"] = call => call.WriteAsync("""{"models":[]}""");
        Server.Routes["/api/tags"] = call => call.WriteAsync("""{"models":[{"name":"a","digest":"1"},{"name":"b","digest":"1"},{"name":"c","remote_host":"cloud"}]}""");
        Server.Routes["/api/show"] = call => call.WriteAsync("""{"capabilities":["completion"]}""");
        await FailsAsync(Client.AllAsync(Ask.Greedy("c")));
        Assert.Equal(["a", "b"], (await Client.ListAsync(default)).Models.Select(model => model.Name));
        Assert.Single(Server.Calls, call => call.Body.Count > 0);
    }

    [Fact]
    public async Task A_router_loads_a_model_only_for_a_request()
    {
        Server.Routes["/v1/models"] = call =>
            call.JsonAsync(new { data = new[] { "loaded", "unloaded" }.Select(id => new { id, owned_by = "llamacpp", status = new { value = id } }) });
        Server.Routes["/props"] = call => call.JsonAsync(new { total_slots = 2 });
        Assert.Equal(await Client.ListAsync(default), await Client.ListAsync(default));
        Assert.Equal("Rome.", await Client.TextAsync(Ask.Greedy("unloaded")));
        Assert.Equal(["?model=loaded&autoload=false", "?model=unloaded"], Server.Calls.Select(call => call.Query).Where(query => query.Length > 0));
    }

    [Theory]
    [InlineData("127.0.0.1", true), InlineData("192.168.1.2", true), InlineData("[fd00::1]", true), InlineData("desk", true), InlineData("desk.local", true)]
    [InlineData("example.com", false), InlineData("203.0.113.1", false)]
    public void Private_addresses_need_no_proxy(string host, bool isPrivate) => Assert.Equal(isPrivate, ServerHttp.IsPrivate(new($"http://{host}/")));
}
