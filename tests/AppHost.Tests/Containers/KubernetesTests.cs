using System.Text.Json.Nodes;
using Mesh.Testing;
using Xunit.Abstractions;

namespace AppHost.Tests.Containers;

/// <summary>
/// deploy/kubernetes without a cluster: only services have names, network policies are enforced, volumes belong to root and the pod's group, and each pod gets the
/// sidecar that Dapr's injector would add.
/// </summary>
[Collection(nameof(Podman)), Trait("Suite", "Full")]
public sealed class KubernetesTests(Podman podman, ITestOutputHelper output) : PlatformContract(podman, output)
{
    private static readonly string[] Probes = ["startupProbe", "readinessProbe", "livenessProbe"];

    /// <summary>What the manual has people make: secrets by name and key, and a config map.</summary>
    private static readonly Dictionary<string, string> Secrets = new() { ["dapr-api-token:token"] = "one", ["app-api-token:token"] = "two", ["redis:password"] = "three" };
    private static readonly object Gateway =
        new { kind = "ConfigMap", metadata = new { name = "gateway" }, data = new { Mesh__Gateway__Address = "0.0.0.0", Mesh__Gateway__Host = "gateway" } };

    private readonly ILookup<string, JsonNode> _manifests = Workloads.Manifests().Append(JsonPaths.Node(Gateway)).ToLookup(manifest => manifest.Text("kind"));
    private readonly Pod[] _pods = [.. Workloads.Pods()];

    protected override string Url => "http://mesh";

    protected override IEnumerable<(string, string, int)> Closed =>
        [($"{Outside}-shell", "governance", 8080), ($"{Outside}-shell", "worker-1", 8081), ($"{Outside}-shell", "redis", 6379)];

    protected override async Task StartPlatformAsync()
    {
        var forwards = new List<string>();
        foreach (var service in _manifests["Service"])
        {
            var (pod, isHeadless) = (Selected(service.At("spec.selector")!).First(), service.Text("spec.clusterIP") == "None");
            Network.Names[service.Text("metadata.name")] = isHeadless ? pod : Network.Host;
            if (!isHeadless)
                forwards.AddRange(service.All("spec.ports").Select(port => Network.Forward(port.Text("port"), $"{pod}:{port["targetPort"]}")));
        }
        Network.Names["dapr-system"] = Network.AddressOf("dapr-system");
        var control = PodOf(
            DaprContainer("placement", "--port=50005", "--healthz-port=8082", "--enable-metrics=false"),
            DaprContainer("scheduler", "--port=50006", "--override-broadcast-host-port=dapr-system:50006", "--etcd-data-dir=/timers/etcd"));
        Mount(control, control.All("containers")[1], await Network.NewVolumeAsync([]), "/timers");
        await Network.StartAsync("dapr-system", control, admits: null);
        await StartAsync(_pods.Single(pod => pod.Name == "redis"));
        Network.Proxy(forwards);
    }

    protected override async Task StartAppsAsync()
    {
        foreach (var pod in _pods.Where(pod => pod.Name != "redis"))
            await StartAsync(pod);
    }

    private async Task StartAsync(Pod replica)
    {
        var (name, pod) = (replica.Name, replica.Template["spec"]!.DeepClone());
        var app = pod.All("containers").Single().AsObject();
        var common = app.All("envFrom").Where(from => from.Text("secretRef.optional") != "true")
            .SelectMany(from => Named("ConfigMap", from.Text("configMapRef.name"))["data"]!.AsObject());
        var own = app.All("env").Select(variable => new
        {
            name = variable.Text("name"),
            value = variable.At("valueFrom.secretKeyRef") is { } secret ? Secrets[$"{secret["name"]}:{secret["key"]}"] : variable.Text("value"),
        });
        app["env"] = JsonPaths.Node(common.Select(setting => new { name = setting.Key, value = $"{setting.Value}" }).Concat(own));
        foreach (var volume in pod.All("volumes"))
            volume.ReplaceWith(new { name = volume.Text("name"), hostPath = new { path = await FolderOfAsync(volume, pod.Text("securityContext.fsGroup")) } });
        if (replica.Template.At("metadata.annotations") is { } annotations)
        {
            Apps[name] = ($"{name}-{app["name"]}", [.. Probes.Select(probe => app.Text($"{probe}.httpGet.path"))]);
            Inject(pod, annotations);
        }
        // Podman would ask probes with curl, and open every port on this machine.
        foreach (var part in Probes.Append("ports").Append("envFrom"))
            app.Remove(part);
        var policies = _manifests["NetworkPolicy"].Where(policy => Selected(policy.At("spec.podSelector.matchLabels")!).Contains(Network.AddressOf(name))).ToArray();
        await Network.StartAsync(name, pod, policies.Length == 0 ? null : policies.SelectMany(policy => policy.All("spec.ingress")).Select(MatchOf));
    }

    private Task<string> FolderOfAsync(JsonNode volume, string group) => volume.At("persistentVolumeClaim.claimName") is { } claim
        ? Network.VolumeAsync(Named("PersistentVolumeClaim", $"{claim}").Text("metadata.name"), $"0:{group}", "2775")
        : Network.NewVolumeAsync(volume.Text("secret.secretName") == "mesh-keys" ? Keys.Select(key => (key.Key, key.Value)) : []);

    private static void Inject(JsonNode pod, JsonNode annotations)
    {
        string[] flags = ["app-id", "app-port", "max-body-size", "enable-app-health-check", "app-health-check-path"];
        var sidecar = DaprContainer("daprd",
        [
            .. flags.Select(flag => $"--{flag}={annotations[$"dapr.io/{flag}"]}"), "--resources-path=/components", "--dapr-listen-addresses=127.0.0.1",
            "--placement-host-address=dapr-system:50005", "--scheduler-host-address=dapr-system:50006",
        ]);
        sidecar.Append("env", new { name = "DAPR_API_TOKEN", value = Secrets[$"{annotations["dapr.io/api-token-secret"]}:token"] });
        sidecar.Append("env", new { name = "APP_API_TOKEN", value = Secrets[$"{annotations["dapr.io/app-token-secret"]}:token"] });
        var more = $"{annotations["dapr.io/env-from-secret"]}".Split('=');
        sidecar.Append("env", new { name = more[0], value = Secrets[more[1]] });
        Mount(pod, sidecar, Path.Combine(Checkout.Root, "components", "containers"), "/components");
        AddSidecar(pod, sidecar);
    }

    /// <summary>A rule of a network policy, for nftables.</summary>
    private string MatchOf(JsonNode rule)
    {
        var from = string.Join(", ", rule.All("from").SelectMany(peer => Selected(peer.At("podSelector.matchLabels")!)));
        var ports = string.Join(", ", rule.All("ports").Select(port => port.Text("port")));
        return (rule["from"] is null ? "" : $"ip saddr {{ {from} }} ") + (rule["ports"] is null ? "" : $"tcp dport {{ {ports} }}");
    }

    /// <summary>The addresses of the pods that have these labels.</summary>
    private IEnumerable<string> Selected(JsonNode labels) => _pods.Where(pod => pod.Has(labels)).Select(pod => Network.AddressOf(pod.Name));

    private JsonNode Named(string kind, string name) => _manifests[kind].Single(manifest => manifest.Text("metadata.name") == name);
}
