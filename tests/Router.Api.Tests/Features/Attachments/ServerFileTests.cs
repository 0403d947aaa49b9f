using Router.Api.Tests.Servers;
using static Router.Api.Tests.Features.Attachments.FileRequests;

namespace Router.Api.Tests.Features.Attachments;

public sealed class ServerFileTests : ServerTest
{
    [Fact]
    public async Task Another_server_gets_text_and_excerpts_beside_the_tools()
    {
        await AddAsync("first", $"{First.Url}");
        var body = Body(
            Chat, User(File(Chat, "a.txt", "All of it."), File(Chat, "long.txt", string.Concat(Enumerable.Repeat(Long, 10))), "Zebra?"));
        var answer = await Router.AskAsync(
            Chat, body.With("model", "model").With("tools", new[] { new { type = "function", function = new { name = "look" } } }));
        Assert.Equal(["long.txt"], answer.Note("searched_files"));
        Assert.Matches("(?s)All of it.*only excerpts.*called Otto.*look", $"{ChatsOf(First)[^1].Body}");
    }
}
