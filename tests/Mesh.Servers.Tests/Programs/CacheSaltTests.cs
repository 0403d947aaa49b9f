using Mesh.Contracts.Servers;
using Mesh.Testing.Servers;

namespace Mesh.Servers.Tests.Programs;

public sealed class CacheSaltTests : ScriptedTest
{
    private static readonly ServerRequest Salted = Ask.Greedy() with { CacheSalt = "ann" };

    [Theory, InlineData("vllm", "ann", 7), InlineData("sglang", "ann", 0), InlineData("other", null, 0)]
    public async Task Cached_tokens_are_passed_on_only_from_a_server_that_keeps_users_apart(string program, string? salt, int cached)
    {
        _ = program == "vllm" ? Server.AsVllm() : program == "sglang" ? Server.AsSglang() : Server;
        Answer(AnswerFromCacheAsync);
        Assert.Equal(new(9, cached, 1), (await Ask.Relayed(Client).AllAsync(Salted))[^1].Usage);
        Assert.Equal(salt, (string?)Server.Calls.Last().Body["cache_salt"]);
    }

    [Fact]
    public async Task A_vllm_that_refuses_the_salt_is_asked_without_it()
    {
        Server.AsVllm();
        Answer(call => call.Body.ContainsKey("cache_salt") ? call.ErrorAsync(400, "Parameter 'cache_salt' is not supported.") : AnswerFromCacheAsync(call));
        Assert.Equal(new(9, 0, 1), (await Client.AllAsync(Salted))[^1].Usage);
    }

    private static async Task AnswerFromCacheAsync(StandInCall call)
    {
        await call.TextAsync("a");
        await call.ChunkAsync(new
        {
            choices = new[] { new { delta = new { }, finish_reason = "stop" } },
            usage = new { prompt_tokens = 9, completion_tokens = 1, prompt_tokens_details = new { cached_tokens = 7 } },
        });
        await call.WriteAsync("data: [DONE]\n\n");
    }
}
