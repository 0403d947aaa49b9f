using Mesh.Mcp.Setup;
using Mesh.Testing;

namespace Mesh.Mcp.Tests;

public sealed class SetupTests
{
    [Fact]
    public void A_folder_of_an_earlier_release_has_no_servers_and_gets_no_file()
    {
        using var folder = new TemporaryFolder();
        Assert.Empty(new LiveSetup(new(), new(folder.Path), Assert.Fail).Read().Servers);
        Assert.Empty(Directory.GetFileSystemEntries(folder.Path));
    }

    [Fact]
    public void The_first_format_is_read_and_the_settings_come_first()
    {
        using var folder = new TemporaryFolder();
        folder.Write("mcp.json", """
            {"mcpServers":{"a":{"command":"npx","args":["x"],"env":{"K":"v"},"cwd":"/a","path":"/bin","allow":["*"]},
                           "b":{"url":"https://example.org/mcp","headers":{"A":"b"}}},"search":"a/find"}
            """);
        var setup = new LiveSetup(new() { Servers = { ["b"] = new() { Url = "https://example.com/" } } }, new(folder.Path), Assert.Fail).Read();
        Assert.Equal(("https://example.com/", "a/find", true), (setup.Servers["b"].Url, setup.Search, setup.Servers["a"].Allows("any")));
    }

    [Theory, InlineData(""), InlineData("null"), InlineData("""{"mcpServers":{"it":opensesame"""), InlineData("""{"mcpServers":null}""")]
    [InlineData("""{"mcpServers":{"it":null}}"""), InlineData("""{"mcpServers":{"it":{"command":"a","args":[null]}}}"""), InlineData("""{"newer":1}""")]
    public async Task A_damaged_file_is_reported_once_and_never_overwritten(string text)
    {
        await using var rig = new Rig("https://example.org/mcp");
        Assert.Single(rig.Servers.Names);
        File.WriteAllText(rig.File.Path, text);
        Assert.Empty(rig.Servers.Names);
        Assert.Contains("mcp.json is damaged", (await rig.CallAsync("a")).Text);
        Assert.DoesNotContain("opensesame", Assert.Single(rig.Faults));
        Assert.Throws<InvalidDataException>(() => rig.Set(new() { Command = "a" }));
        Assert.Equal(text, File.ReadAllText(rig.File.Path));
    }

    [Fact]
    public async Task Only_the_owner_reads_the_file_and_its_servers_are_bounded()
    {
        await using var rig = new Rig("https://example.org/mcp");
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(rig.File.Path));
        Assert.Throws<InvalidDataException>(() => rig.File.Change(setup =>
        {
            for (var i = 0; i < ToolSetup.MaxServers; i++)
                setup.Servers[$"s{i}"] = new() { Command = "a" };
        }));
        Assert.Single(rig.Servers.Names);
    }
}
