using Mesh.Governance.Operations;

namespace Mesh.Tool.Tests.Governance;

public sealed class OverrideVerbTests : ServedTests
{
    private const string Hello = "185f8db32271fe25f561a6fc938b2e264306ec304eda518007d1764826381969";

    [Fact]
    public async Task An_override_is_signed_by_a_person_and_named_by_its_entry()
    {
        var ran = await Cli.RunAsync("override", Hello, "--reason", "I read it.", "--as", "bob");
        Assert.True(ran.Code == 0, ran.Error);
        var act = Mesh.State.Overrides[ran.Line].Act;
        Assert.Equal(("bob", Hello, "I read it."), (act.Member, act.Hash, act.Reason));
    }

    /// <summary>An editor ends a file with a line break.</summary>
    [Fact]
    public async Task A_value_can_be_given_as_a_file()
    {
        var file = Path.Combine(Mesh.Data, "value.txt");
        await File.WriteAllTextAsync(file, "Hello\n");
        Assert.Equal(0, (await Cli.RunAsync("override", "--file", file, "--reason", "I read it.", "--as", "ada")).Code);
        Assert.Equal(Hello, Assert.Single(Mesh.State.Overrides.Values).Act.Hash);
        string[] promotion = ["promote-value", "--file", file, "--purpose", "weather", "--for", "1h", "--why", "it is ours"];
        var ran = await Cli.RunAsync(["propose", .. promotion, "--reason", "because", "--as", "eve"]);
        Assert.True(ran.Code == 0, ran.Error);
        var promoted = Assert.IsType<PromoteValue>(Mesh.State.Proposals[ran.Line].Act.Operation);
        Assert.Equal((Hello, "weather"), (promoted.Hash, promoted.Purpose));
    }

    [Theory]
    [InlineData(ExitCode.Usage, "not a valid hash", "override", "abc", "--reason", "r", "--as", "bob")]
    [InlineData(ExitCode.Usage, "--file", "override", "--reason", "r", "--as", "bob")]
    [InlineData(ExitCode.Refused, "approver, oncall or admin", "override", Hello, "--reason", "r", "--as", "sam")]
    public async Task What_cannot_be_is_refused_and_nothing_is_recorded(int code, string word, params string[] arguments)
    {
        var ran = await Cli.RunAsync(arguments);
        Assert.Equal(code, ran.Code);
        Assert.Contains(word, ran.Error);
        Assert.Empty(Mesh.State.Overrides);
    }
}
