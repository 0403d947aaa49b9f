using System.IO.Pipelines;
using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Servers.Relaying;
using Mesh.Servers.Wire;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Relaying;

public sealed class RelayTests : ScriptedTest
{
    [Theory]
    [InlineData("null"), InlineData("{}"), InlineData("""{"event":{"text":null}}"""), InlineData("""{"event":{"kind":9,"text":"a"}}"""), InlineData("""{"fault":{}}""")]
    [InlineData("""{"event":{"kind":3,"text":"{}"}}"""), InlineData("""{"event":{"kind":2,"text":"\u001b"}}"""), InlineData("""{"event":{"kind":4,"text":"a"}}""")]
    [InlineData("""{"event":{"text":"a","usage":{"answerTokens":-1}}}"""), InlineData("""{"event":{"text":"a","usage":{"cachedTokens":1}}}""")]
    [InlineData("""{"event":{"text":"a","tokens":[null]}}"""), InlineData("""{"event":{"text":"a","tokens":[{"bytes":"","top":[{}]}]}}""")]
    [InlineData("""{"event":{"text":"a","tokens":[{"bytes":"","logProbability":"NaN"}]}}""")]
    [InlineData("""{"event":{"text":"a","tokens":[{"bytes":"","logProbability":-1e99}]}}""")]
    public Task A_malformed_line_is_a_failure(string line) => FailsAsync(Replying(line, """{"event":{"kind":4,"text":""}}""").AllAsync(Ask.Greedy()));

    [Theory, InlineData("[]", 0), InlineData("null", 0), InlineData("[1,2]", 0), InlineData("[1e99]", 0), InlineData("[0]", 0), InlineData("[1]", -1)]
    public Task Invalid_vectors_are_a_failure(string second, int tokens) =>
        FailsAsync(Replying("""{"vector":[1]}""", $$"""{"vector":{{second}}}""", $$"""{"tokens":{{tokens}}}""").EmbedAsync(new("a", ["b", "c"]), default));

    [Fact]
    public async Task A_refusal_crosses_but_a_machine_cannot_speak_for_the_mesh()
    {
        Server.Key = "other";
        Assert.True((await FailsAsync(Ask.Relayed(Client).AllAsync(Ask.Greedy()))).IsRefusal);
        var machine = Replying("""{"fault":{"message":"a\u001b","isOfRequest":true,"code":"mesh_halted"}}""");
        Assert.True(await Assert.ThrowsAsync<ApiException>(() => machine.UnloadAsync("a", default)) is { Code: "invalid_value", Message: "a" });
    }

    [Theory]
    [InlineData(""), InlineData("{}"), InlineData("""{"answer":{"model":"model","maxTokens":1,"newField":1}}""")]
    [InlineData("""{"answer":{"model":"model","maxTokens":1,"messages":[null]}}"""), InlineData("""{"embed":{"model":"model"}}""")]
    public async Task A_call_that_the_machine_does_not_understand_is_refused(string call)
    {
        var reply = new MemoryStream();
        await ServerRelay.ServeAsync(Client, new MemoryStream(Encoding.UTF8.GetBytes(call)), reply, default);
        await Replying(Encoding.UTF8.GetString(reply.ToArray())).RefusesAsync("model", Ask.Greedy());
        Assert.Empty(Server.Calls);
    }

    [Fact]
    public async Task A_count_crosses_and_a_wrong_one_is_dropped()
    {
        Server.AsVllm().Routes["/tokenize"] = call => call.JsonAsync(new { count = 7 });
        Assert.Equal(7, await Ask.Relayed(Client).CountAsync(Ask.Greedy(), default));
        Assert.Null(await Replying("""{"tokens":-1}""").CountAsync(Ask.Greedy(), default));
    }

    [Fact]
    public async Task A_silent_machine_fails_every_call()
    {
        var machine = new RelayedServer((_, _) => Task.FromResult(new HttpResponseMessage { Content = new StreamContent(new Pipe().Reader.AsStream()) }), Time);
        Task[] calls = [machine.AllAsync(Ask.Greedy()), machine.EmbedAsync(new("a", ["b"]), default), machine.UnloadAsync("a", default)];
        Time.Advance(ServerLimits.FirstPieceTimeout);
        await Task.WhenAll(calls.Select(FailsAsync));
    }

    [Fact]
    public void A_listing_from_a_machine_is_made_safe()
    {
        ServerModel[] models = [null!, new(null!), new("a\n") { Slots = -1, ContextLength = int.MaxValue, Architecture = null! }, new("a") { Slots = 2 }];
        Assert.Equal(new("", [new("a")]) { Fault = "b" }, Listings.Clean(new(null!, models) { Fault = "\eb" }));
        Assert.Empty(Listings.Clean(new("a", null!)).Models);
    }

    private RelayedServer Replying(params string[] lines) =>
        new((_, _) => Task.FromResult(new HttpResponseMessage { Content = new StringContent(string.Join('\n', lines)) }), Time);
}
