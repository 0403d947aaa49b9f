using Mesh.Testing;
using Mesh.Testing.Npm;
using Xunit.Abstractions;

namespace AppHost.Tests.Containers;

/// <summary>The scenarios of tests/cluster, each on a real Kubernetes of its own.</summary>
[Trait("Suite", "Full")]
public sealed class ClusterWalkTests(ITestOutputHelper output)
{
    /// <summary>The script's exit code where the machine lacks something.</summary>
    private const int Skipped = 77;

    [SkippableFact]
    public Task One_router_and_fixed_workers_answer_vote_and_halt() => WalkAsync("fixed");

    [SkippableFact]
    public Task Helm_installs_tests_upgrades_and_rolls_back_a_governed_mesh() => WalkAsync("helm");

    [SkippableFact]
    public Task Fleets_scale_and_are_updated_without_losing_an_answer() => WalkAsync("fleets");

    [SkippableFact]
    public Task Any_router_of_a_fleet_gives_the_same_service() => WalkAsync("service");

    [SkippableFact]
    public Task A_deployment_with_fixed_workers_moves_to_fleets_with_its_ledger() => WalkAsync("move");

    private async Task WalkAsync(string scenario)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "The cluster runs as root on Linux.");
        var script = Path.Combine(Checkout.Root, "tests", "cluster", "run");
        var (code, said) = await Programs.RunAsync(TimeSpan.FromMinutes(75), script, [scenario], Checkout.Root);
        output.WriteLine(said);
        Skip.If(code == Skipped, said.Trim());
        Assert.True(code == 0, said);
    }
}
