using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Mesh.Testing;
using Xunit.Abstractions;

namespace AppHost.Tests.Containers;

/// <summary>What docs/guides/azure.md has people do, on what the layers of azure.yaml compile to. The test is the platform's scaler.</summary>
[Collection(nameof(Podman)), Trait("Suite", "Full")]
public sealed partial class AzdMeshTests(Podman podman, ITestOutputHelper output)
{
    private const string Home = "/home/app", Url = ContainerAppsEnvironment.RouterUrl;
    private static readonly string[] Witnesses = ["governance", "worker-1", "worker-2"];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private PodNetwork _network = null!;
    private ContainerAppsEnvironment _azure = null!;
    private string _home = "", _apiKey = "";

    [SkippableFact]
    public async Task The_mesh_is_governed_at_once_wakes_a_worker_and_takes_an_update()
    {
        Skip.If(Podman.Missing is not null, Podman.Missing);
        foreach (var program in new[] { "haproxy", "nft", "ip", "psql" })
            Skip.IfNot(Podman.IsThere(program), $"{program} is not installed.");
        await using var network = _network = new(podman);
        await using var azure = _azure = new(network);
        await network.MakeAsync();
        try
        {
            var parameters = await DeployAsync();
            using var router = Routers.Open(Url, _apiKey, network.Host, azure.Certificate);
            router.Timeout = TimeSpan.FromMinutes(6);
            await UntilAsync("the router is ready", () => router.GetStringAsync("/health"));
            await MeshAsync("ledger", "verify", "--genesis", $"{Home}/keys/genesis.json");
            await WakeAsync(router);
            await VoteAsync(router, "6000");
            await AssertNoSecretIsLoggedAsync(parameters);

            await UpdateAsync(router);
            await VoteAsync(router, "7000");
            await UntilAsync("it answers through the new gateways", () => router.AssertAddsAsync("arithmetic"));
            await MeshAsync("ledger", "verify", "--genesis", $"{Home}/keys/genesis.json");
            Assert.Contains("experts ready", await MeshAsync("selfprompt", "run", "--kind", "security_log_analysis", "--timeout", "4m", "--json"));
        }
        catch (Exception fault) when (fault is not SkipException)
        {
            output.WriteLine(await network.LogsAsync());
            throw;
        }
    }

    private async Task<JsonNode> DeployAsync()
    {
        _home = await _network.VolumeAsync("home", "1654:1654", "700");
        await File.WriteAllTextAsync(Path.Combine(_home, "ingress.pem"), _azure.Certificate);
        List<string> init = ["init", "--for", "azure", "--mesh", "lab", "--out", $"{Home}/keys"];
        foreach (var (name, roles) in new[] { ("ann", "admin,approver,deployer"), ("bob", "approver,oncall"), ("eve", "approver,oncall") })
            init.AddRange(["--member", $"{name}={(await MeshAsync("keys", "new", name, "--out", $"{Home}/{name}.key")).Trim()}:{roles}"]);
        await MeshAsync([.. init]);
        File.Copy(Path.Combine(Bicep.Folder, "vault.bicep"), Path.Combine(_home, "vault.bicep"));
        await Bicep.RunAsync("lint", Path.Combine(_home, "keys", "main.bicep"));
        _apiKey = (await File.ReadAllTextAsync(Path.Combine(_home, "keys", "api-key"))).Trim();
        var parameters = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(_home, "keys", "main.parameters.json")))!["parameters"]!;

        foreach (var image in new[] { "mesh-router", "mesh-worker", "mesh-governance", "mesh-selfprompt" })
            await podman.RunAsync("podman", "tag", image, $"{AzdLayers.Registry}/{image}");
        await podman.RunAsync("cp", "-r", Path.Combine(Checkout.Root, "models"), _network.Files.Path);
        await _azure.StartStoresAsync();
        var port = _azure.PostgresPort;
        await podman.RunAsync("psql", $"host=127.0.0.1 port={port} user=postgres", "-c", "CREATE USER mesh", "-c", "CREATE DATABASE mesh OWNER mesh");
        await _azure.StartAsync(await AzdLayers.ResourcesAsync(parameters, "none", _network.Host, _azure.ServiceBusConnection,
            ("sslmode=verify-full", $"port={port} sslmode=disable"), ("SSL Mode=VerifyFull", $"Port={port}")));
        foreach (var app in _azure.Apps.Where(app => app.Text("properties.template.scale.minReplicas") != "0"))
        {
            await _azure.StartReplicaAsync(app);
            // Azure starts the next app only then, so a witness must get this far without the others.
            if (Witnesses.Contains(app.Text("name")))
                await UntilAliveAsync(app.Text("name"));
        }
        return parameters;
    }

    private async Task WakeAsync(HttpClient router)
    {
        var gpu = App("gpu");
        var rule = gpu.All("properties.template.scale.rules").Single()["custom"]!;
        var token = _azure.ValueOf(rule.All("auth").Single(auth => auth.Text("triggerParameter") == "token"), gpu.At("properties.configuration")!);
        var url = new Uri(rule.Text("metadata.url"));
        using var scaler = Routers.Open(url.AbsoluteUri, token, _network.Names[url.Host], _azure.Certificate);
        async Task<double> DemandAsync() => (double)(await scaler.ReadAsync(url.PathAndQuery)).At(rule.Text("metadata.valueLocation"))!;

        await UntilAsync("the models are listed", async () => Assert.Contains("arithmetic", await router.GetStringAsync("/v1/models")));
        Assert.Equal(0, await DemandAsync());
        var answer = router.AssertAddsAsync("arithmetic");
        await UntilAsync("the scale rule sees the request", async () => Assert.True(await DemandAsync() > 0));
        Assert.False(answer.IsCompleted);
        await _azure.StartReplicaAsync(gpu);
        await answer;
    }

    /// <summary>As the platform does it: the old replica is stopped only when the new one is ready.</summary>
    private async Task UpdateAsync(HttpClient router)
    {
        foreach (var name in Witnesses.Append("selfprompt"))
        {
            await _azure.StartReplicaAsync(App(name), ContainerAppsEnvironment.Next);
            await UntilAliveAsync(name + ContainerAppsEnvironment.Next);
            await _network.KillAsync([name]);
        }
        await UntilAsync("every witness holds the lease", async () => Assert.Equal(Witnesses, (await router.ReadAsync("/governance/status"))
            .All("nodes").Where(node => node.Text("lease") == "held").Select(node => node.Text("name")).Intersect(Witnesses).Order()));
    }

    private async Task VoteAsync(HttpClient router, string limit)
    {
        var proposal = Hash().Match(await MeshAsync("propose", "rate-limit", limit, "--reason", "a test", "--as", "ann")).Value;
        foreach (var voter in new[] { "bob", "eve" })
            await MeshAsync("approve", proposal, "--yes", "--as", voter);
        await UntilAsync("the change is made", async () =>
            Assert.Equal("promoted", (await router.ReadAsync($"/governance/proposals/{proposal}")).Text("status")));
    }

    private async Task AssertNoSecretIsLoggedAsync(JsonNode parameters)
    {
        var logs = await podman.RunAsync("sh", "-c", "for container in $(podman ps -aq); do podman logs $container 2>&1; done");
        Assert.All(Texts(parameters.At("secrets.value")!).Append(_apiKey), secret => Assert.DoesNotContain(secret.Trim(), logs));

        static IEnumerable<string> Texts(JsonNode node) => node is JsonObject parts ? parts.SelectMany(part => Texts(part.Value!)) : [$"{node}"];
    }

    private JsonNode App(string name) => _azure.Apps.Single(app => app.Text("name") == name);

    private Task UntilAliveAsync(string pod) => UntilAsync($"{pod} is alive", async () =>
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await http.GetStringAsync($"http://{_network.AddressOf(pod)}:8080/alive");
    });

    private Task<string> MeshAsync(params string[] arguments) => podman.RunAsync("podman",
    [
        "run", "--rm", "--network=host", "--http-proxy=false", $"--add-host={new Uri(Url).Host}:{_network.Host}", $"--volume={_home}:{Home}",
        $"--env=MESH_URL={Url}", $"--env=MESH_API_KEY={_apiKey}", $"--env=MESH_KEYS={Home}", $"--env=SSL_CERT_FILE={Home}/ingress.pem",
        "mesh-tool", .. arguments,
    ]);

    private async Task UntilAsync(string what, Func<Task> check)
    {
        await Waiting.UntilAsync(what, check);
        output.WriteLine($"{_clock.Elapsed.TotalSeconds,5:0} s  {what}");
    }

    [GeneratedRegex("[0-9a-f]{64}")]
    private static partial Regex Hash();
}
