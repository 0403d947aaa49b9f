using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.PromptCache;

public sealed class CacheVerbTests
{
    [Fact]
    public async Task It_shows_and_clears_what_the_mesh_and_the_joined_machine_saved_and_nothing_else()
    {
        using var folder = new TemporaryFolder();
        var cli = new CommandLine("", folder.Path);
        Array.ForEach(["anchors", "joined/anchors"], name => Directory.CreateDirectory(Path.Combine(folder.Path, name)));
        folder.Write($"anchors/qwen3.5.{1:x16}.{3:x16}-{2:x32}.block", "12345");
        folder.Write($"joined/anchors/smol.{1:x16}.{5:x16}-{2:x32}.block", "123");
        var other = folder.Write("anchors/notes.block", "mine");

        Assert.Matches(@"qwen3\.5 ", $"{await cli.RunAsync("cache")}");
        Assert.Equal(8, (int)JsonNode.Parse((await cli.RunAsync("cache", "--json")).Line)!["bytes"]!);
        Assert.Equal(ExitCode.Usage, (await cli.RunAsync("cache", "clear", "--data", Path.Combine(folder.Path, "typo"))).Code);
        Assert.Equal(ExitCode.Ok, (await cli.RunAsync("cache", "clear")).Code);

        Assert.EndsWith("is empty.", (await cli.RunAsync("cache")).Line);
        Assert.True(File.Exists(other));
    }
}
