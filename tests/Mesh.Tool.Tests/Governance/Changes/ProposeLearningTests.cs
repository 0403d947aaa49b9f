using Mesh.Governance.Operations;
using Mesh.Learning;

namespace Mesh.Tool.Tests.Governance.Changes;

public sealed class ProposeLearningTests : ServedTests
{
    [Fact]
    public async Task A_method_goes_by_its_name_in_json() =>
        Assert.Equal(new SetLearning(LearningMethod.SwarmMemories), await ProposedAsync("--method", "swarm_memories"));

    [Theory]
    [InlineData("2001-09-09", 999_993_600)]
    [InlineData("2001-09-09T01:46", 999_999_960)]
    [InlineData("2001-09-09T01:46:40Z", 1_000_000_000)]
    [InlineData("2001-09-09T02:46:40.5+01:00", 1_000_000_000)]
    public async Task A_time_is_utc_unless_it_says_otherwise(string since, long expected) =>
        Assert.Equal(new IgnoreFeedback(expected, 1_000_080_000), await ProposedAsync("--ignore-since", since, "--until", "2001-09-10"));

    [Fact]
    public async Task A_period_ends_now_unless_it_says_otherwise()
    {
        var period = Assert.IsType<IgnoreFeedback>(await ProposedAsync("--ignore-since", "12h"));
        Assert.Equal(12 * 3600, period.Until - period.From);
    }

    [Theory]
    [InlineData(ExitCode.Usage)]
    [InlineData(ExitCode.Usage, "--method", "magic")]
    [InlineData(ExitCode.Usage, "--method", "off", "--until", "1h")]
    [InlineData(ExitCode.Usage, "--ignore-since", "1h", "--count-since", "2h")]
    [InlineData(ExitCode.Usage, "--ignore-since", "yesterday")]
    [InlineData(ExitCode.Refused, "--ignore-since", "1h", "--until", "2h")]
    [InlineData(ExitCode.Refused, "--count-since", "1h")]
    [InlineData(ExitCode.Refused, "--method", "own")]
    public async Task What_is_unclear_or_changes_nothing_is_not_proposed(int code, params string[] arguments)
    {
        Assert.Equal(code, (await Cli.RunAsync(["propose", "learning", .. arguments, "--as", "eve", "--reason", "because"])).Code);
        Assert.Empty(Mesh.State.Proposals);
    }

    private async Task<Operation> ProposedAsync(params string[] arguments)
    {
        var hash = await ProposeAsync(["learning", .. arguments]);
        return Mesh.State.Proposals[hash].Act.Operation;
    }
}
