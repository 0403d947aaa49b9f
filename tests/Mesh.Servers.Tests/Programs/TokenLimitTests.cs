using System.Text;
using Mesh.Contracts.Requests;
using Mesh.Servers.Relaying;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Programs;

public sealed class TokenLimitTests : ScriptedTest
{
    [Fact]
    public async Task A_chat_whose_client_gave_no_limit_is_sent_without_one()
    {
        Server.AsVllm().BehindProxy();
        Assert.Contains("Rome", await Ask.Relayed(Client).TextAsync(Ask.Greedy(maxTokens: null)));
        Assert.False(Assert.Single(Server.Calls, call => call.Body.Count > 0).Body.ContainsKey("max_tokens"));
    }

    [Theory]
    [InlineData(1023), InlineData(32_000), InlineData(131_072), InlineData(null)]
    public async Task A_limit_above_an_unlisted_context_is_no_error(int? limit)
    {
        foreach (var become in new[] { StandInPrograms.AsVllm, StandInPrograms.AsSglang })
        {
            become(Server).BehindProxy();
            Assert.Contains("Rome", await Client.TextAsync(Ask.Greedy(maxTokens: limit)));
            Assert.Contains("Rome", await Client.TextAsync(new(StandInServer.Model, limit) { Prompt = "In Italy" }));
            Assert.True(Server.Calls.Last().Body.ContainsKey("max_tokens"));
        }
    }

    [Fact]
    public async Task A_machine_is_told_the_ceiling_and_passes_on_no_limit()
    {
        Answer(call => call.AnswerAsync("a", "b"));
        var bodies = new List<string>();
        var machine = new RelayedServer(async (content, token) =>
        {
            bodies.Add(await content.ReadAsStringAsync(token));
            var reply = new MemoryStream();
            await ServerRelay.ServeAsync(Client, new MemoryStream(Encoding.UTF8.GetBytes(bodies[^1])), reply, token);
            return new() { Content = new ByteArrayContent(reply.ToArray()) };
        }, Time);
        Assert.Equal("ab", await machine.TextAsync(Ask.Greedy(maxTokens: null)));
        Assert.Single(bodies);
        Assert.Contains("\"ceiling\":131072", bodies[^1]);
        Assert.DoesNotMatch("maxTokens|tokenBound", bodies[^1]);
        Assert.False(Server.Calls.Last().Body.ContainsKey("max_tokens"));
    }

    [Fact]
    public async Task An_adapter_has_the_context_of_its_parent()
    {
        Server.AsVllm().WithAdapter("vllm");
        Assert.Equal([1024, 1024], (await Client.ListAsync(default)).Models.Select(model => model.ContextLength));
        Assert.Contains("Rome", await Client.TextAsync(Ask.Greedy("tuned", maxTokens: 2000)));
    }

    [Fact]
    public async Task A_limit_that_the_server_did_not_get_still_ends_the_answer()
    {
        Answer(call => call.Body.ContainsKey("max_tokens")
            ? call.ErrorAsync(422, "max_new_tokens must be <= 1")
            : call.AnswerAsync("a", "b", "c"));
        var events = await Client.AllAsync(Ask.Greedy(maxTokens: 2));
        Assert.Equal(("ab", true), (events.Text(), events[^1].IsCut));
        Assert.False((await Client.AllAsync(Ask.Greedy(maxTokens: 3)))[^1].IsCut);
    }

    [Theory]
    [InlineData("temperature is too large"), InlineData("max_tokens must be at least 32")]
    public async Task Another_refusal_is_not_tried_again(string message)
    {
        Answer(call => call.ErrorAsync(400, message));
        await Assert.ThrowsAsync<ApiException>(() => Client.AllAsync(Ask.Greedy()));
        Assert.Single(Server.Calls, call => call.Body.Count > 0);
    }
}
