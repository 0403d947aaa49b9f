using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Mesh.Testing.Sidecars;
using static AppHost.Tests.Containers.PlatformContract;

namespace AppHost.Tests.Containers;

/// <summary>
/// Runs compiled templates under the rules of Container Apps: a replica is reached through its app's ingress alone, the platform's Dapr runs no workflows,
/// and each app has a token of its own. PostgreSQL is real. Redis stands in for Service Bus, and folders for Azure Files.
/// </summary>
internal sealed class ContainerAppsEnvironment(PodNetwork network) : IAsyncDisposable
{
    public const string RouterUrl = $"https://router.{Bicep.Domain}";

    /// <summary>After an app's name, it names the pod of its next revision.</summary>
    public const string Next = "-next";

    private const string ServiceBus = "pubsub.azure.servicebus.topics", BetweenSidecars = "50002";
    private readonly (string Certificate, string Key) _tls = TestCertificate.For($"*.{Bicep.Domain}");
    private readonly List<StoreServer> _stores = [];
    private ILookup<string, JsonNode> _resources = null!;

    public string Certificate => _tls.Certificate;

    public int PostgresPort => _stores[0].Port;

    public string ServiceBusConnection => $"{network.Host}:{_stores[1].Port}";

    public IEnumerable<JsonNode> Apps => _resources["containerApps"];

    public async Task StartStoresAsync()
    {
        foreach (var set in new[] { StoreServer.Postgres, StoreServer.Redis })
        {
            Skip.If(StoreServer.MissingFor(set) is not null, StoreServer.MissingFor(set));
            _stores.Add(await StoreServer.StartAsync(set));
        }
    }

    /// <summary>Starts names, ingress and Dapr's control plane, and no app.</summary>
    public async Task StartAsync(ILookup<string, JsonNode> resources)
    {
        _resources = resources;
        // No scheduler, and so no workflows.
        await network.StartAsync("managed-dapr", PodOf(DaprContainer("placement", "--port=50005")), [FromManagedSidecars("50005")]);
        foreach (var app in Apps.Where(app => PortsOf(app).Length > 0))
            network.Names[app.Text("name")] = network.Names[$"{app["name"]}.{Bicep.Domain}"] =
                IsHttp(PortsOf(app)[0]) ? network.Host : await network.NewHostAddressAsync();
        network.Proxy([.. Ingress(), .. _stores.Select(store => network.Forward($"{store.Port}", $"127.0.0.1:{store.Port}"))]);
    }

    /// <param name="suffix">Empty, or <see cref="Next"/>.</param>
    public async Task StartReplicaAsync(JsonNode app, string suffix = "")
    {
        var pod = PodOf();
        pod["hostname"] = $"{app["name"]}--{RandomNumberGenerator.GetHexString(10, lowercase: true)}";
        foreach (var container in app.All("properties.template.containers"))
            await AddAsync(pod, container, app);
        List<string> admits = [.. PortsOf(app).Select(port => $"ip saddr {network.Host} tcp dport {port["targetPort"]}")];
        if (DaprOf(app) is { } dapr)
        {
            await InjectAsync(pod, dapr);
            admits.Add(FromManagedSidecars(BetweenSidecars));
        }
        await network.StartAsync($"{app["name"]}{suffix}", pod, admits);
    }

    /// <param name="owner">Has the secrets that it may name.</param>
    public string ValueOf(JsonNode item, JsonNode owner)
    {
        var source = item["secretRef"] is null ? item : owner.All("secrets").Single(secret => secret.Text("name") == item.Text("secretRef"));
        return source["keyVaultUrl"] is null ? source.Text("value") : AzdLayers.SecretAt(source.Text("keyVaultUrl"), _resources);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var store in _stores)
            await store.DisposeAsync();
    }

    /// <summary>HTTP goes by the name in the request, TCP by the address and port. Both lead to a replica that is alive.</summary>
    private IEnumerable<string> Ingress()
    {
        var pem = network.Files.Write("ingress.pem", $"{_tls.Certificate}\n{_tls.Key}\n");
        var isOutside = $"{{ src {network.AddressOf(Outside)} {network.Host} }}";
        yield return $"frontend http\n mode http\n option forwardfor\n bind {network.Host}:80\n bind {network.Host}:443 ssl crt {pem}";
        yield return " use_backend %[req.hdr(host),field(1,.)]";
        foreach (var app in Apps)
            foreach (var port in PortsOf(app))
            {
                var (name, exposed) = (app.Text("name"), port.Text("exposedPort"));
                yield return IsHttp(port) ? $"backend {name}\n mode http" : $"listen {name}-{exposed}\n bind {network.Names[name]}:{exposed}";
                yield return " option httpchk GET /alive\n timeout check 10s";
                foreach (var pod in PodsOf(app))
                    yield return $" server {pod} {network.AddressOf(pod)}:{port["targetPort"]} check port 8080 inter 1s rise 1";
                if (port.Text("external") != "true")
                    yield return $" tcp-request content reject if {isOutside}";
                if (IsHttp(port) && port.Text("allowInsecure") != "true")
                    yield return " http-request redirect scheme https code 301 unless { ssl_fc }";
            }
    }

    private async Task AddAsync(JsonNode pod, JsonNode given, JsonNode app)
    {
        var configuration = app.At("properties.configuration")!;
        var container = JsonPaths.Node(new { name = given["name"], image = given["image"], command = given["command"], args = given["args"] });
        foreach (var variable in given.All("env"))
            container.Append("env", new { name = variable["name"], value = ValueOf(variable, configuration) });
        foreach (var mount in given.All("volumeMounts"))
        {
            var volume = app.All("properties.template.volumes").Single(v => v.Text("name") == mount.Text("volumeName"));
            var folder = volume.Text("storageType") == "AzureFile"
                ? await ShareAsync(volume, mount.Text("subPath"))
                : await network.NewVolumeAsync(volume.All("secrets").Select(file => (file.Text("path"), WithRedis(ValueOf(file, configuration)))));
            Mount(pod, container, folder, mount.Text("mountPath"));
        }
        // Azure's own certificate is one that every image trusts.
        Mount(pod, container, await network.NewVolumeAsync([("ingress.pem", Certificate)]), "/trust");
        container.Append("env", new { name = "SSL_CERT_FILE", value = "/trust/ingress.pem" });
        pod.Append("containers", container);
    }

    private Task<string> ShareAsync(JsonNode volume, string subPath)
    {
        var share = _resources["storages"].Single(storage => storage.Text("name") == $"mesh/{volume["storageName"]}").At("properties.azureFile")!;
        var owner = volume.Text("mountOptions").Split(',').FirstOrDefault(option => option.StartsWith("uid="))?["uid=".Length..] ?? "0";
        return network.VolumeAsync(Path.Combine(share.Text("shareName"), subPath), owner, share.Text("accessMode") == "ReadWrite" ? "755" : "555");
    }

    /// <summary>The platform's sidecar, with the environment's components.</summary>
    private async Task InjectAsync(JsonNode pod, JsonNode dapr)
    {
        var sidecar = DaprContainer("daprd", $"--app-id={dapr["appId"]}", $"--app-port={dapr["appPort"]}", $"--max-body-size={dapr["httpMaxRequestSize"] ?? 4}Mi",
            "--resources-path=/components", $"--dapr-internal-grpc-port={BetweenSidecars}", $"--placement-host-address={network.AddressOf("managed-dapr")}:50005");
        if (dapr.Text("appHealth.enabled") == "true")
            foreach (var flag in new[] { "--enable-app-health-check", $"--app-health-check-path={dapr.Text("appHealth.path")}" })
                sidecar.Append("command", flag);
        Mount(pod, sidecar, await network.NewVolumeAsync(_resources["daprComponents"].Select(ComponentFile)), "/components");
        AddSidecar(pod, sidecar);
        var token = RandomNumberGenerator.GetHexString(32);
        foreach (var container in pod.All("containers"))
            container.Append("env", new { name = "APP_API_TOKEN", value = token });
    }

    private (string Name, string Text) ComponentFile(JsonNode resource)
    {
        var (name, component) = (resource.Text("name").Split('/')[1], resource["properties"]!);
        var metadata = component.All("metadata").Select(item => new { name = item["name"], value = ValueOf(item, component) });
        var spec = new { type = component["componentType"], version = component["version"], metadata };
        var file = JsonPaths.Node(new { apiVersion = "dapr.io/v1alpha1", kind = "Component", metadata = new { name }, spec, scopes = component["scopes"] });
        return ($"{name}.yaml", WithRedis(file.ToString()));
    }

    private static string WithRedis(string file) => file.Contains(ServiceBus) ? file.Replace(ServiceBus, "pubsub.redis").Replace("connectionString", "redisHost") : file;

    private static JsonNode? DaprOf(JsonNode app) => app.At("properties.configuration.dapr");

    private static JsonNode[] PortsOf(JsonNode app) =>
        app.At("properties.configuration.ingress") is { } ingress ? [ingress, .. ingress.All("additionalPortMappings")] : [];

    private static bool IsHttp(JsonNode port) => port.Text("transport") == "http";

    private static string[] PodsOf(JsonNode app) => [app.Text("name"), app.Text("name") + Next];

    private string FromManagedSidecars(string port) =>
        $"ip saddr {{ {string.Join(", ", Apps.Where(app => DaprOf(app) is not null).SelectMany(PodsOf).Select(network.AddressOf))} }} tcp dport {port}";
}
