using Mesh.Testing.Tools;

namespace Mesh.Mcp.Tests;

public sealed class HttpServerTests
{
    [Fact]
    public async Task Smoke()
    {
        await using var server = (await StandInMcp.StartAsync()).Add("echo", call => $"{call.Arguments["text"]}");
        await using var search = await StandInSearxng.StartAsync();
        await using var rig = new Rig(server.Url, search.Url);
        Assert.Single(await rig.ListAsync());
        Assert.Equal("hi", (await rig.CallAsync("echo", """{"text":"hi"}""")).Text);
        Assert.Equal(2, (await rig.Servers.SearchAsync("a b", default)).Sources.Count);
    }
}
