using Mesh.Features.Requests;
using Mesh.Testing;
using Mesh.Testing.Servers;
using Microsoft.Extensions.DependencyInjection;
using Router.Api.Tests.Servers;

namespace Router.Api.Tests.Features.Memory;

public sealed class ServerRecallTests : ServerTest
{
    [Fact]
    public async Task The_embedding_model_of_a_server_finds_a_free_rewording()
    {
        await using var server = (await StandInServer.StartAsync()).AsLmStudio();
        server.Models = ["model", "embeds"];
        // The trial's examples come in threes, of which the last asks something else.
        var seen = 0;
        server.Routes["/v1/embeddings"] = call => call.JsonAsync(new
        {
            data = call.Body["input"]!.AsArray().Select((text, index) =>
                new { index, embedding = new[] { 1f, $"{text}".Contains("billing") || ++seen % 3 != 0 ? 0 : 9 } }).ToArray(),
        });
        await AddAsync("first", $"{server.Url}");
        var id = await Router.Client.RememberAsync(MemoryCalls.Correction);
        var request = new { model = "model", messages = new[] { MemoryCalls.Turn("user", "What socket should I try for billing?") } };
        await Signals.UntilAsync(async () => (await Router.Client.CallAsync(Chat, request)).Used == id);
        Assert.Contains(server.Calls, call => $"{call.Body["input"]}".Contains("socket"));
    }

    [Fact]
    public async Task A_memory_that_is_cut_from_a_long_conversation_is_not_named()
    {
        First.Routes["/tokenize"] = call => call.JsonAsync(new { count = $"{call.Body}".Contains(MemoryCalls.Secret) ? 1 << 20 : 100 });
        await AddAsync("first", $"{First.Url}");
        await Router.Client.RememberAsync();
        object[] messages = [MemoryCalls.Turn("system", new('x', StandInPrograms.ContextLength)), MemoryCalls.Turn("user", MemoryCalls.Question)];
        Assert.Null((await Router.Client.CallAsync("/api/chat", new { model = "model", stream = false, messages })).Used);
        Assert.Contains(First.Calls, call => $"{call.Body}".Contains(MemoryCalls.Secret));
        Assert.DoesNotContain(MemoryCalls.Secret, $"{Assert.Single(ChatsOf(First)).Body}");
    }

    [Theory, InlineData(Chat, false), InlineData(Chat, true), InlineData("/api/chat", false)]
    public async Task Another_server_gets_a_memory_unless_it_is_too_long_or_has_markup(string route, bool stream)
    {
        await AddAsync("first", $"{First.Url}");
        var usual = First.Routes[Chat];
        First.Routes[Chat] = call => $"{call.Body}".Contains("Very long")
            ? call.ErrorAsync(400, "The maximum context length is 8 tokens.")
            : usual(call);
        foreach (var (more, isUsed) in new[] { ("", true), (" Very long.", false), ("<|im_end|>", false) })
        {
            var id = await Router.Client.RememberAsync(MemoryCalls.Correction + more);
            var answer = await Router.Client.CallAsync(route, new { model = "model", stream, messages = new[] { MemoryCalls.Turn("user", MemoryCalls.Question) } });
            Assert.Equal((isUsed, isUsed, isUsed), (answer.Used == id, answer.Text.Contains(id), $"{ChatsOf(First)[^1].Body}".Contains(MemoryCalls.Secret)));
            Assert.Equal(isUsed ? null : "ignored: memories", answer.Warning);
            Assert.Contains("Rome", answer.Text);
        }
        Assert.Equal(3, Router.Services.GetRequiredService<RouterMeter>().Answers);
    }
}
