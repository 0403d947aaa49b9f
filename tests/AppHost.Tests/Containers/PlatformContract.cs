using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Testing;
using Xunit.Abstractions;

namespace AppHost.Tests.Containers;

/// <summary>What docs/guides/deployment.md has people do on a platform. They are outside of it, with the image of the command line.</summary>
public abstract partial class PlatformContract(Podman podman, ITestOutputHelper output)
{
    /// <summary>The pod of the people, and of the machine that joins.</summary>
    internal const string Outside = "outside";

    private const string Home = "/home/app";
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private string _home = "";

    protected PodNetwork Network { get; private set; } = null!;

    /// <summary>The keys of <c>me</c>, <c>governance</c> and <c>selfprompt</c>, and the router's file <c>api-keys</c>.</summary>
    protected Dictionary<string, string> Keys { get; } = [];

    /// <summary>Each app's own container, with the paths that its probes ask.</summary>
    protected Dictionary<string, (string Container, string[] Probes)> Apps { get; } = [];

    /// <summary>Where people reach the router.</summary>
    protected abstract string Url { get; }

    /// <summary>The certificate of the ingress, PEM; empty where it speaks no TLS.</summary>
    protected virtual string Certificate => "";

    /// <summary>Ports that listen, each with a container that the platform keeps away from it.</summary>
    protected abstract IEnumerable<(string Container, string Address, int Port)> Closed { get; }

    [SkippableFact]
    public async Task The_mesh_answers_is_governed_takes_a_machine_in_and_outlives_its_replicas()
    {
        Skip.If(Podman.Missing is not null, Podman.Missing);
        foreach (var program in new[] { "haproxy", "nft", "ip" })
            Skip.IfNot(Podman.IsThere(program), $"{program} is not installed.");
        await using var network = Network = new(podman);
        network.AddressOf(Outside);
        await network.MakeAsync();
        try
        {
            await DeployAsync();
            using var router = Routers.Open(Url, Keys["me"], network.Host, Certificate);
            await UntilAsync("it answers", () => router.AssertAddsAsync("arithmetic"));
            await FoundAsync(router);
            await CheckContainersAsync();
            await JoinAsync(router);
            await VoteAsync(router);

            await network.KillAsync(Apps.Keys);
            await StartAppsAsync();
            await UntilAsync("the machine answers through new replicas", () => router.AssertAddsAsync("sam"));
            await UntilAsync("the ledger is whole", () => MeshAsync("ledger", "verify", "--genesis", $"{Home}/genesis/genesis.json"));
            Assert.Contains("6000", (await router.ReadAsync("/governance/configuration")).Text("security"));

            await MeshAsync("revoke", "sam", "--as", "ann");
            Assert.Equal("1", (await podman.RunAsync("podman", "wait", "sam")).Trim());
            await MeshAsync("halt", "--yes", "--reason", "a test", "--as", "bob");
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await router.AskAsync("mesh")).StatusCode);
        }
        catch (Exception fault) when (fault is not SkipException)
        {
            output.WriteLine(await network.LogsAsync());
            throw;
        }
    }

    /// <summary>What the platform brings itself: names, ingress, stores, Dapr's control plane.</summary>
    protected abstract Task StartPlatformAsync();

    /// <summary>A replica of each app, on the volumes of the one before.</summary>
    protected abstract Task StartAppsAsync();

    internal static JsonNode DaprContainer(string name, params string[] arguments) =>
        JsonPaths.Node(new { name, image = $"daprio/{name}:{Deployment.DaprVersion}", command = arguments.Prepend($"./{name}") });

    /// <summary>A platform that adds one tells the app where it is.</summary>
    internal static void AddSidecar(JsonNode pod, JsonNode sidecar)
    {
        var app = pod.All("containers")[0];
        app.Append("env", new { name = "DAPR_HTTP_PORT", value = "3500" });
        app.Append("env", new { name = "DAPR_GRPC_PORT", value = "50001" });
        pod.Append("containers", sidecar);
    }

    internal static JsonNode PodOf(params JsonNode[] containers) => JsonPaths.Node(new { containers });

    /// <summary>Gives a container of a pod a folder of this host.</summary>
    internal static void Mount(JsonNode pod, JsonNode container, string path, string mountPath)
    {
        var name = $"folder-{pod.All("volumes").Length}";
        pod.Append("volumes", new { name, hostPath = new { path } });
        container.Append("volumeMounts", new { name, mountPath });
    }

    private async Task DeployAsync()
    {
        _home = await Network.VolumeAsync("home", "1654:1654", "700");
        foreach (var (name, role) in new[] { ("me", "admin"), ("governance", "user"), ("selfprompt", "admin") })
            Keys[name] = (await podman.RunAsync(
                "podman", "run", "--rm", "--network=none", $"--volume={_home}:/keys", "mesh-router", "keys", "add", name, "--role", role, "--file", "/keys/api-keys")).Trim();
        Keys["api-keys"] = await File.ReadAllTextAsync(Path.Combine(_home, "api-keys"));
        await File.WriteAllTextAsync(Path.Combine(_home, "ingress.pem"), Certificate);
        await podman.RunAsync("cp", "-r", Path.Combine(Checkout.Root, "models"), Network.Files.Path);
        await StartPlatformAsync();
        await StartAppsAsync();
        var pod = PodOf(JsonPaths.Node(new { name = "shell", image = "mesh-tool", command = new[] { "sleep", "infinity" } }));
        Mount(pod, pod.All("containers")[0], _home, Home);
        await Network.StartAsync(Outside, pod, admits: []);
    }

    /// <summary>A genesis of the keys that the nodes say in their logs.</summary>
    private async Task FoundAsync(HttpClient router)
    {
        List<string> init = ["init", "--mesh", "lab", "--out", $"{Home}/genesis"];
        foreach (var (name, roles) in new[] { ("ann", "admin,approver,deployer"), ("bob", "approver,oncall"), ("eve", "approver,oncall"), ("agent", "deployer") })
            init.AddRange(["--member", $"{name}={(await MeshAsync("keys", "new", name, "--out", $"{Home}/{name}.key")).Trim()}:{roles}"]);
        var nodes = Apps.Keys.Where(app => app != "selfprompt").ToArray();
        foreach (var node in nodes)
            await UntilAsync($"{node} says its key", async () =>
            {
                var key = NodeKey().Match(await podman.RunAsync("podman", "logs", Apps[node].Container));
                Assert.True(key.Success);
                init.AddRange(["--node", $"{node}={key.Groups[1]}:{node.Split('-')[0]}"]);
            });
        await MeshAsync([.. init]);
        await PutAsync("selfprompt", "agent.key", "governance/members");
        await PutAsync("governance", "genesis/log.key", "governance");
        foreach (var node in nodes)
            await PutAsync(node, "genesis/genesis.json", "governance");
        await UntilAsync("every node holds the lease", async () =>
            Assert.Equal(nodes.Length, (await router.ReadAsync("/governance/status")).All("nodes").Count(node => node.Text("lease") == "held")));
    }

    private async Task CheckContainersAsync()
    {
        const string Probe = """exec 3<>/dev/tcp/$0/8080 && printf "GET $1 HTTP/1.0\r\nHost: $0:8080\r\n\r\n" >&3 && head -n 1 <&3""";
        foreach (var (app, (container, probes)) in Apps)
        {
            Assert.Equal("1654", (await ShellAsync(container, "id -u")).Trim());
            foreach (var path in probes.Distinct())
                await UntilAsync($"{path} of {app} is well", async () => Assert.Contains(" 200 ", await ShellAsync(container, Probe, Network.AddressOf(app), path)));
        }
        foreach (var (container, address, port) in Closed)
            Assert.Contains("Connection refused", await ShellAsync(container, $"(exec 3<>/dev/tcp/{address}/{port}) 2>&1 || true"));
        // A worker can download models, and the router needs no view of them.
        await ShellAsync(Apps["worker-1"].Container, "mkdir -p $HF_HOME && echo here > $HF_HOME/download");
        Assert.Equal("absent\n", await ShellAsync(Apps["router"].Container, "test -e $HF_HOME/download || echo absent"));
    }

    private async Task JoinAsync(HttpClient router)
    {
        await UntilAsync("there is a gateway", async () => Assert.NotEmpty((await router.ReadAsync("/governance/machines")).All("gateways")));
        var token = (await MeshAsync("invite", "--name", "sam", "--as", "ann")).Trim();
        await podman.RunAsync("podman", "run", "--detach", "--name=sam", $"--pod={Outside}", "--read-only", $"--volume={Home}",
            $"--volume={Checkout.Root}/models:/models:ro", "--env=MESH_LAN_INTERFACE=lo", "mesh-tool", "join", token, "--models", "/models/arithmetic.gguf");
        await UntilAsync("the machine answers", () => router.AssertAddsAsync("sam"));
    }

    /// <summary>Workflows run, in governance and in the agent.</summary>
    private async Task VoteAsync(HttpClient router)
    {
        var proposal = Hash().Match(await MeshAsync("propose", "rate-limit", "6000", "--reason", "a test", "--as", "ann")).Value;
        foreach (var voter in new[] { "bob", "eve" })
            await MeshAsync("approve", proposal, "--yes", "--as", voter);
        await UntilAsync("the change is made", async () => Assert.Equal("promoted", (await router.ReadAsync($"/governance/proposals/{proposal}")).Text("status")));
        Assert.Contains("experts ready", await MeshAsync("selfprompt", "run", "--kind", "security_log_analysis", "--timeout", "4m", "--json"));
    }

    private Task<string> PutAsync(string app, string file, string folder) => ShellAsync(
        Apps[app].Container, """umask 077 && mkdir -p $0 && printf %s "$2" > $0/.new && mv $0/.new $0/$1""",
        $"/data/{folder}", Path.GetFileName(file), File.ReadAllText(Path.Combine(_home, file)));

    private Task<string> ShellAsync(string container, params string[] script) => podman.RunAsync("podman", ["exec", container, "bash", "-c", .. script]);

    private Task<string> MeshAsync(params string[] arguments) => podman.RunAsync("podman",
    [
        "exec", $"--env=MESH_URL={Url}", $"--env=MESH_API_KEY={Keys["me"]}", $"--env=MESH_KEYS={Home}", $"--env=SSL_CERT_FILE={Home}/ingress.pem",
        $"{Outside}-shell", "dotnet", "/app/mesh.dll", .. arguments,
    ]);

    private async Task UntilAsync(string what, Func<Task> check)
    {
        await Waiting.UntilAsync(what, check);
        output.WriteLine($"{_clock.Elapsed.TotalSeconds,5:0} s  {what}");
    }

    [GeneratedRegex(@"with the key (\S+) is not governed")]
    private static partial Regex NodeKey();

    [GeneratedRegex("[0-9a-f]{64}")]
    private static partial Regex Hash();
}
