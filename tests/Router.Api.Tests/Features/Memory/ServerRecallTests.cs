using Router.Api.Tests.Servers;

namespace Router.Api.Tests.Features.Memory;

public sealed class ServerRecallTests : ServerTest
{
    [Theory, InlineData(false), InlineData(true)]
    public async Task Another_server_gets_a_memory_unless_it_is_too_long_or_has_markup(bool stream)
    {
        await AddAsync("first", $"{First.Url}");
        var usual = First.Routes[Chat];
        First.Routes[Chat] = call => $"{call.Body}".Contains("Very long")
            ? call.ErrorAsync(400, "The maximum context length is 8 tokens.")
            : usual(call);
        foreach (var (more, isUsed) in new[] { ("", true), (" Very long.", false), ("<|im_end|>", false) })
        {
            var id = await Router.Client.RememberAsync(MemoryCalls.Correction + more);
            var answer = await Router.Client.CallAsync(Chat, new { model = "model", stream, messages = new[] { MemoryCalls.Turn("user", MemoryCalls.Question) } });
            Assert.Equal((isUsed, isUsed, isUsed), (answer.Used == id, answer.Text.Contains(id), $"{ChatsOf(First)[^1].Body}".Contains(MemoryCalls.Secret)));
            Assert.Contains("Rome", answer.Text);
        }
    }
}
