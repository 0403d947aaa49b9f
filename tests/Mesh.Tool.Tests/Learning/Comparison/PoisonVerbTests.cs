using Mesh.Testing;
using Mesh.Tool.Tests.Governance;

namespace Mesh.Tool.Tests.Learning.Comparison;

public sealed class PoisonVerbTests : ServedTests
{
    private static readonly string Table = Path.Combine(Checkout.Root, "bench", "learning", "table.json");

    /// <summary>With one thumb each the honest members have nothing to share, which is the smallest run there is.</summary>
    [Fact, Trait("Suite", "Full")]
    public async Task It_prints_a_row_for_every_attack_and_for_noise()
    {
        var ran = await Cli.RunAsync("learn", "poison", "--table", Table, "--ratings", "1", "--seeds", "5");
        Assert.True(ran.Code == 0, ran.Error);
        Assert.All(["honest shared model", "attack: lying judges", "no attack, noise 0.3"], row => Assert.Contains(row, ran.Output));
    }

    [Theory]
    [InlineData("--ratings", "0")]
    [InlineData("--seeds", "201")]
    [InlineData("--table", "absent.json")]
    public async Task Wrong_arguments_are_usage(params string[] arguments) => Assert.Equal(ExitCode.Usage, (await Cli.RunAsync(["learn", "poison", .. arguments])).Code);
}
