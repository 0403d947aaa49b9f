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

    [Theory]
    [InlineData("npx", "uvx", false), InlineData("/notes", "/taxes", false), InlineData("/cwd", "/other", false), InlineData("/bin", "/opt", false)]
    [InlineData("/root", "/home", false), InlineData("@db", "@other", false), InlineData("a.pem", "b.pem", false), InlineData("salt1", "salt2", false)]
    [InlineData("example.org", "example.com", false), InlineData("team=a", "team=b", false), InlineData("acme", "other", false)]
    [InlineData("hunter", "rotated", true)]
    public void An_edit_by_hand_keeps_the_id_and_the_allowed_tools_only_if_it_changes_secrets(string before, string after, bool isSame)
    {
        using var folder = new TemporaryFolder();
        var file = new SetupFile(folder.Path);
        folder.Write(SetupFile.Name, """
            {"mcpServers":{
              "a":{"command":"npx","args":["--api-key","hunter1","/notes","--token=hunter2"],"cwd":"/cwd","path":"/bin","allow":["*"],"salt":"salt1",
                   "env":{"GITHUB_TOKEN":"hunter3","ROOT":"/root","DB_URL":"pg://ann:hunter4@db","KEY_FILE":"a.pem"}},
              "b":{"url":"https://example.org/mcp?team=a&apiKey=hunter5","headers":{"Authorization":"hunter6","X-Tenant":"acme"},"allow":["read"]}}}
            """);
        string[] ids = [.. file.Read().Servers.Values.Select(entry => entry.Id)];
        file.TieAllowedTools();

        File.WriteAllText(file.Path, File.ReadAllText(file.Path).Replace(before, after));

        var entries = file.Read().Servers.Values;
        Assert.Equal(isSame, entries.Select(entry => entry.Id).SequenceEqual(ids));
        Assert.All(entries, entry => Assert.Equal(ids.Contains(entry.Id), entry.Allows("read")));
    }

    [Fact]
    public void An_id_stays_as_ledgers_have_stored_it() => Assert.Equal("538b59b06642ac31",
        new ServerEntry { Command = "npx", Args = ["ü", "--key", "k"], Env = new() { ["B"] = "1", ["A"] = "2" }, Cwd = "/a", Salt = "s" }.Id);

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
