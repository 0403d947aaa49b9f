using System.Text.Json.Nodes;
using Mesh.Testing;
using Mesh.Testing.Sidecars;

namespace AppHost.Tests.Containers;

/// <summary>
/// Pods in a network that leads nowhere. Each knows only the names, and takes only the connections, that a platform would let it. HAProxy on this host is the ingress.
/// </summary>
public sealed class PodNetwork(Podman podman) : IAsyncDisposable
{
    private const string Name = "mesh-test-pods";

    /// <summary>Of 198.18.0.0/15, which is for tests.</summary>
    private readonly string _prefix = $"198.19.{Random.Shared.Next(256)}";
    private readonly List<string> _pods = [];
    private ChildProcess? _proxy;
    private int _hostAddresses;

    /// <summary>For volumes.</summary>
    public TemporaryFolder Files { get; } = new();

    /// <summary>The address of this host, and so of the ingress.</summary>
    public string Host => $"{_prefix}.1";

    /// <summary>What pods that are started from now on can look up, with the addresses.</summary>
    public Dictionary<string, string> Names { get; } = [];

    public Task MakeAsync() => podman.RunAsync("podman", "network", "create", "--internal", "--disable-dns", $"--subnet={_prefix}.0/24", $"--gateway={Host}", Name);

    public string AddressOf(string pod)
    {
        if (!_pods.Contains(pod))
            _pods.Add(pod);
        return $"{_prefix}.{10 + _pods.IndexOf(pod)}";
    }

    /// <summary>A further address of this host, for an ingress that is told from others by its address.</summary>
    public async Task<string> NewHostAddressAsync()
    {
        var address = $"{_prefix}.{200 + _hostAddresses++}";
        await podman.RunAsync("ip", "address", "add", $"{address}/24", "dev", await BridgeAsync());
        return address;
    }

    private async Task<string> BridgeAsync() =>
        (await podman.RunAsync("podman", "network", "inspect", "--format={{.NetworkInterface}}", Name)).Trim();

    /// <summary>A folder for a volume, with what was put there before.</summary>
    /// <param name="owner">As <c>chown</c> takes it.</param>
    /// <param name="mode">As <c>chmod</c> takes it.</param>
    public async Task<string> VolumeAsync(string name, string owner, string mode)
    {
        var path = Directory.CreateDirectory(Path.Combine(Files.Path, name)).FullName;
        await podman.RunAsync("chown", owner, path);
        await podman.RunAsync("chmod", mode, path);
        return path;
    }

    /// <summary>A volume that goes with its pod.</summary>
    public async Task<string> NewVolumeAsync(IEnumerable<(string Name, string Text)> files)
    {
        var path = await VolumeAsync($"{Guid.NewGuid():N}", "0:0", "777");
        foreach (var (name, text) in files)
            await File.WriteAllTextAsync(Path.Combine(path, name), text);
        return path;
    }

    /// <summary>Its containers are then called <c>POD-CONTAINER</c>.</summary>
    /// <param name="spec">As Kubernetes has it, with folders of this host as volumes.</param>
    /// <param name="admits">Matches of nftables for the connections that it takes; null: all.</param>
    public async Task StartAsync(string pod, JsonNode spec, IEnumerable<string>? admits)
    {
        foreach (var container in spec.All("containers"))
            container["imagePullPolicy"] = "Never";   // else podman asks a registry whether there is a newer one
        spec["hostAliases"] = JsonPaths.Node(Names.Select(name => new { ip = name.Value, hostnames = new[] { name.Key } }));
        spec["dnsConfig"] = JsonPaths.Node(new { nameservers = new[] { "127.0.0.1" } });
        var file = Files.Write($"{pod}.json", JsonPaths.Node(new { apiVersion = "v1", kind = "Pod", metadata = new { name = pod }, spec }).ToString());
        await podman.RunAsync("podman", "kube", "play", "--start=false", $"--network={Name}:ip={AddressOf(pod)}", file);
        // The network is ready before any of its programs runs.
        var infra = (await podman.RunAsync("podman", "pod", "inspect", "--format={{.InfraContainerID}}", pod)).Trim();
        await podman.RunAsync("podman", "start", infra);
        // With Debian 12's netavark, the bridge takes its ports' lowest address. A new pod would then cut the others off from this host.
        await podman.RunAsync("ip", "link", "set", await BridgeAsync(), "address", "02:00:c6:13:00:01");
        if (admits is not null)
        {
            var network = (await podman.RunAsync("podman", "inspect", "--format={{.NetworkSettings.SandboxKey}}", infra)).Trim();
            var rules = string.Concat(admits.Append("iif lo").Append("ct state established,related").Select(match => $"{match} accept; "));
            await podman.RunAsync("nsenter", $"--net={network}", "nft", $"table inet platform {{ chain in {{ type filter hook input priority 0; {rules}reject; }}; }}");
        }
        await podman.RunAsync("podman", "pod", "start", pod);
    }

    /// <summary>As a power cut does. Their volumes stay.</summary>
    public async Task KillAsync(IEnumerable<string> pods)
    {
        await podman.RunAsync("podman", ["pod", "stop", "--ignore", "--time=0", .. pods]);
        await podman.RunAsync("podman", ["pod", "rm", "--force", "--ignore", .. pods]);
    }

    /// <summary>Starts the ingress. A pod has to run: only then has this host its address.</summary>
    /// <param name="sections">Of HAProxy's configuration.</param>
    public void Proxy(IEnumerable<string> sections)
    {
        // Container Apps ends what is silent for so long.
        const string Defaults = "global\n maxconn 400\ndefaults\n timeout connect 5s\n timeout client 240s\n timeout server 240s\n retries 0";
        _proxy = new("haproxy", ["-db", "-f", Files.Write("haproxy.cfg", string.Join('\n', [Defaults, .. sections, ""]))], Files.Path, [], comesBack: false);
    }

    /// <summary>A section for <see cref="Proxy"/> that hands a TCP port on.</summary>
    public string Forward(string port, string to) => $"listen port-{port}\n bind {Host}:{port}\n server only {to}";

    /// <summary>The last lines of all that runs, for a test that failed.</summary>
    public Task<string> LogsAsync() => podman.RunAsync(
        "sh", "-c", """echo "$0"; for c in $(podman ps -a --format '{{.Names}}'); do echo "== $c"; podman logs --tail 25 $c 2>&1 | cut -c -400; done""",
        string.Join('\n', _proxy?.Lines ?? []));

    public async ValueTask DisposeAsync()
    {
        if (_proxy is not null)
            await _proxy.DisposeAsync();
        await KillAsync(_pods);
        await podman.RunAsync("podman", "network", "rm", "--force", Name);
        Files.Dispose();
    }
}
