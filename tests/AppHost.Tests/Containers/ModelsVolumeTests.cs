using Mesh.Testing;
using Map = System.Collections.Generic.Dictionary<object, object>;

namespace AppHost.Tests.Containers;

/// <summary>Only workers mount the models.</summary>
public sealed class ModelsVolumeTests
{
    [Fact]
    public void In_compose()
    {
        var services = (Map)((Map)Deployment.Yaml(Path.Combine(Checkout.Root, "deploy", "compose.yaml")).Single())["services"];
        Assert.Equal(["worker-1", "worker-2"], services.Where(s => Mounts((Map)s.Value)).Select(s => (string)s.Key));

        static bool Mounts(Map service) => service.GetValueOrDefault("volumes") is List<object> volumes && volumes.Any(volume => $"{volume}".Contains(":/models"));
    }

    [Fact]
    public void In_Kubernetes() =>
        Assert.Equal(["worker-1", "worker-2"], Workloads.Pods().Where(pod => pod.Template.ToJsonString().Contains("\"claimName\":\"models\"")).Select(pod => pod.Name).Order());

    [SkippableFact, Trait("Suite", "Full")]
    public async Task In_Azure() => Assert.Equal(
        "worker-1", Assert.Single(await Bicep.ExistingResourcesApps, app => app.ToJsonString().Contains("\"volumeName\":\"models\"")).Text("name"));
}
