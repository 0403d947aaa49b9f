using Mesh.Governance.Operations;
using Mesh.Tool.Client;
using Mesh.Tool.Learning;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Learning;

public sealed class PoolVerbsTests : ServedTests
{
    [Fact]
    public async Task A_member_is_expelled_by_its_name()
    {
        var ran = await Cli.RunAsync("learn", "expel", "lab", "--why", "its key was stolen", "--as", "eve", "--reason", "they told us");
        Assert.True(ran.Code == 0, ran.Error);
        Assert.Equal(new ExpelFromPool("lab", "its key was stolen"), Mesh.State.Proposals[ran.Line].Act.Operation);
    }

    [Theory]
    [InlineData("phase 3", "round")]
    [InlineData("no round to undo", "undo")]
    [InlineData("changes nothing", "undo", "--all")]
    [InlineData("not expelled", "readmit", "lab")]
    [InlineData("1 to 63", "expel", "No Name", "--why", "because")]
    public async Task What_cannot_be_done_is_refused_with_the_reason(string said, params string[] arguments)
    {
        var ran = await Cli.RunAsync(["learn", .. arguments, "--as", "eve", "--reason", "because"]);
        Assert.Equal(ExitCode.Refused, ran.Code);
        Assert.Contains(said, ran.Error);
    }

    /// <summary>Each letter is the pool of one version, oldest first; a dot is none.</summary>
    [Theory]
    [InlineData(".a", null)]
    [InlineData(".aabb", "a")]
    [InlineData(".aba", null)]
    [InlineData(".abac", "a")]
    public void An_undo_goes_back_and_never_forward(string pools, string? expected)
    {
        var versions = pools.Select(pool => new ConfigurationAnswer(new(pool == '.' ? null : new($"{pool}")))).ToArray();
        Assert.Equal(expected,
            PoolVerbs.Previous($"{pools[^1]}", [.. versions.Zip(versions.Skip(1), (before, after) => new VersionAnswer(before, after)).Reverse()]));
    }
}
