using System.Net.Sockets;
using Mesh.Contracts.Requests;
using Microsoft.AspNetCore.Connections.Features;

namespace Mesh.Servers.Tests.Programs;

/// <summary>Against a stand-in that follows mlx-lm's server.py.</summary>
public sealed class MlxTests : ScriptedTest
{
    private int _probes;

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task A_server_that_drops_an_empty_chat_is_listed_and_gets_a_limit(bool resets)
    {
        DropEmptyChats(resets);
        Assert.Single((await Client.ListAsync(default)).Models);
        Answer(call => call.AnswerAsync([.. Enumerable.Repeat("a", call.Body["max_tokens"] is null ? 512 : 600)]));
        Assert.Equal(600, (await Client.TextAsync(Ask.Greedy(maxTokens: null))).Length);
    }

    [Theory]
    [InlineData("Only 'text' content type is supported."), InlineData("No user query found in messages.")]
    [InlineData("This model only supports single tool-calls at once!")]
    public async Task A_prompt_that_it_cannot_render_is_refused_and_causes_no_new_probe(string error)
    {
        DropEmptyChats();
        Answer(call => call.JsonAsync(new { error }, 404));
        Assert.Contains(error, (await Assert.ThrowsAsync<ApiException>(() => Client.AllAsync(Ask.Greedy()))).Message);
        var probes = _probes;
        await Client.ListAsync(default);
        Assert.Equal(probes, _probes);
    }

    [Theory]
    [InlineData("Model type new not supported."), InlineData("No safetensors found in a"), InlineData("model 'a' not found")]
    public async Task A_model_that_does_not_load_is_a_failure_of_the_server(string error)
    {
        DropEmptyChats();
        Answer(call => call.JsonAsync(new { error }, 404));
        Assert.Contains(error, (await FailsAsync(Client.AllAsync(Ask.Greedy()))).Message);
    }

    private void DropEmptyChats(bool resets = false) => Server.OnEmptyBody = call =>
    {
        Interlocked.Increment(ref _probes);
        if (resets)
            call.Context.Abort();
        else
            call.Context.Features.Get<IConnectionSocketFeature>()!.Socket.Shutdown(SocketShutdown.Send);
        return call.StallAsync();
    };
}
