using System.Globalization;

namespace AppHost.Tests.Containers;

/// <summary>deploy/azure/main.bicep, for existing resources.</summary>
[Trait("Tier", "Full")]
public sealed class BicepTests
{
    /// <summary>Rules of Container Apps that the compiler does not know.</summary>
    [SkippableFact]
    public async Task Every_app_keeps_to_the_platforms_limits_and_can_pull_its_image()
    {
        var apps = (await Bicep.ResourcesAsync(new() { ["registry"] = "images.test/mesh/", ["pullIdentity"] = "puller" }))["containerApps"];
        Assert.Equal(4, apps.Count());
        Assert.All(apps, app =>
        {
            var containers = app.All("properties.template.containers");
            Assert.All(containers.SelectMany(c => c.All("probes")), probe => Assert.InRange((int?)probe["failureThreshold"] ?? 3, 1, 10));
            var cores = containers.Sum(c => (double)c.At("resources.cpu")!);
            Assert.InRange(cores, 0.25, 4);
            Assert.Equal(2 * cores, containers.Sum(c => double.Parse(c.Text("resources.memory")[..^"Gi".Length], CultureInfo.InvariantCulture)));
            Assert.Equal(("1", "1"), (app.Text("properties.template.scale.minReplicas"), app.Text("properties.template.scale.maxReplicas")));
            Assert.Equal("images.test", Assert.Single(app.All("properties.configuration.registries")).Text("server"));
            Assert.NotNull(app.At("identity.userAssignedIdentities.puller"));
        });
    }

    [SkippableTheory]
    [InlineData("T4", "gpu-t4", 8, "56Gi"), InlineData("A100", "gpu-a100", 24, "220Gi")]
    public async Task A_GPU_moves_the_worker_alone_to_that_profile_and_to_the_GPU_image(string gpu, string profile, double cores, string memory)
    {
        var apps = (await Bicep.ResourcesAsync(new() { ["registry"] = "", ["gpu"] = gpu }))["containerApps"];
        var app = Assert.Single(apps, app => app.Text("properties.workloadProfileName") != "Consumption");
        var worker = Assert.Single(app.All("properties.template.containers"));
        Assert.Equal((profile, "mesh-worker-gpu:latest"), (app.Text("properties.workloadProfileName"), worker.Text("image")));
        Assert.Equal((cores, memory), ((double)worker.At("resources.cpu")!, worker.Text("resources.memory")));
    }
}
