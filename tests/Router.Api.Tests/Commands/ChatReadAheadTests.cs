using Mesh.Testing;
using Mesh.Tool.Tests.Governance;
using Router.Api.Tests.Console;
using static Router.Api.Tests.Console.RecordedChats;

namespace Router.Api.Tests.Commands;

public sealed class ChatReadAheadTests
{
    [Theory, InlineData(200), InlineData(503)]
    public async Task A_chat_reads_ahead_at_its_start_after_an_image_and_after_a_changed_answer_and_shows_no_refusal(int status)
    {
        var (chats, pauses, png) = (new RecordedChats { ReadAheadStatus = status }, 0, UrlOf("plain.png", "png"));
        await using var router = await RouterHost.StartAsync(null, null, chats.Map);
        var streams = new ScriptedStreams($"/think‖ off\r/image {FileOf("plain.png")}\rWhat‖ is it?\rAnd‖?\r")
        {
            OnPause = () =>
            {
                pauses++;
                return Signals.UntilAsync(() => chats.ReadAhead.Count == pauses, "it has read ahead");
            },
        };
        var ran = await new CommandLine(router.Address.ToString(), "") { Streams = streams }.RunAsync(["chat", "--system", "Be brief."]);

        Assert.Equal([["Be brief.", ""], ["Be brief.", png, ""], ["Be brief.", png, "What is it?", "A cat.", ""]], chats.ReadAhead.Take(3));
        Assert.Equal((ExitCode.Ok, 2), (ran.Code, chats.Requests.Count));
        Assert.DoesNotContain("503", ran.Error);
    }
}
