using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Mesh.Testing.Sidecars;
using Xunit.Abstractions;

namespace AppHost.Tests.Containers;

/// <summary>
/// What deploy/azure compiles to, under the rules of Container Apps: a replica is reached through its app's ingress alone, the platform's Dapr runs no workflows,
/// and each app has a token of its own. PostgreSQL is real. Redis stands in for Service Bus, and folders for Azure Files.
/// </summary>
[Collection(nameof(Podman)), Trait("Tier", "Full")]
public sealed class ContainerAppsTests(Podman podman, ITestOutputHelper output) : PlatformContract(podman, output), IAsyncLifetime
{
    private const string ServiceBus = "pubsub.azure.servicebus.topics", BetweenSidecars = "50002";
    private readonly (string Certificate, string Key) _tls = MakeCertificate();
    private readonly List<StoreServer> _stores = [];
    private ILookup<string, JsonNode> _resources = null!;

    protected override string Url => $"https://router.{Bicep.Domain}";

    protected override string Certificate => _tls.Certificate;

    protected override IEnumerable<(string, string, int)> Closed =>
        [("router-router", Network.AddressOf("worker-1"), 8081), ("router-router", Network.AddressOf("governance"), 8080)];

    private IEnumerable<JsonNode> ContainerApps => _resources["containerApps"];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var store in _stores)
            await store.DisposeAsync();
    }

    protected override async Task StartPlatformAsync()
    {
        foreach (var set in new[] { StoreServer.Postgres, StoreServer.Redis })
        {
            Skip.If(StoreServer.MissingFor(set) is not null, StoreServer.MissingFor(set));
            _stores.Add(await StoreServer.StartAsync(set));
        }
        _resources = await Bicep.ResourcesAsync(new()
        {
            ["registry"] = "",
            ["apiKeys"] = Keys["api-keys"],
            ["governanceApiKey"] = Keys["governance"],
            ["agentApiKey"] = Keys["selfprompt"],
            ["postgresConnection"] = $"host={Network.Host} port={_stores[0].Port} user=postgres dbname=postgres sslmode=disable",
            ["serviceBusConnection"] = $"{Network.Host}:{_stores[1].Port}",
        });
        foreach (var name in ContainerApps.Select(app => app.Text("name")))
            Network.Names[name] = Network.Names[$"{name}.{Bicep.Domain}"] = Network.Host;
        // No scheduler, and so no workflows.
        await Network.StartAsync("managed-dapr", PodOf(DaprContainer("placement", "--port=50005")), [FromManagedSidecars("50005")]);
        Network.Proxy([.. Ingress(), .. _stores.Select(store => Network.Forward($"{store.Port}", $"127.0.0.1:{store.Port}"))]);
    }

    protected override async Task StartAppsAsync()
    {
        foreach (var app in ContainerApps)
        {
            var (name, containers, pod) = (app.Text("name"), app.All("properties.template.containers"), PodOf());
            Apps[name] = ($"{name}-{containers[0]["name"]}", [.. containers[0].All("probes").Select(probe => probe.Text("httpGet.path"))]);
            foreach (var container in containers)
                await AddAsync(pod, container, app);
            List<string> admits = [.. PortsOf(app).Select(port => $"ip saddr {Network.Host} tcp dport {port["targetPort"]}")];
            if (DaprOf(app) is { } dapr)
            {
                await InjectAsync(pod, dapr);
                admits.Add(FromManagedSidecars(BetweenSidecars));
            }
            await Network.StartAsync(name, pod, admits);
        }
    }

    /// <summary>HTTP goes by the name in the request, TCP by the port.</summary>
    private IEnumerable<string> Ingress()
    {
        var pem = Network.Files.Write("ingress.pem", $"{_tls.Certificate}\n{_tls.Key}\n");
        var isOutside = $"{{ src {Network.AddressOf(Outside)} {Network.Host} }}";
        yield return $"frontend http\n mode http\n option forwardfor\n bind {Network.Host}:80\n bind {Network.Host}:443 ssl crt {pem}\n use_backend %[req.hdr(host),field(1,.)]";
        foreach (var app in ContainerApps)
            foreach (var port in PortsOf(app))
            {
                var replica = $"{Network.AddressOf(app.Text("name"))}:{port["targetPort"]}";
                var isHttp = port.Text("transport") == "http";
                yield return isHttp ? $"backend {app["name"]}\n mode http\n server only {replica}" : Network.Forward(port.Text("exposedPort"), replica);
                if (port.Text("external") != "true")
                    yield return $" tcp-request content reject if {isOutside}";
                if (isHttp && port.Text("allowInsecure") != "true")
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
                : await Network.NewVolumeAsync(volume.All("secrets").Select(file => (file.Text("path"), WithRedis(ValueOf(file, configuration)))));
            Mount(pod, container, folder, mount.Text("mountPath"));
        }
        // Azure's own certificate is one that every image trusts.
        Mount(pod, container, await Network.NewVolumeAsync([("ingress.pem", Certificate)]), "/trust");
        container.Append("env", new { name = "SSL_CERT_FILE", value = "/trust/ingress.pem" });
        pod.Append("containers", container);
    }

    private Task<string> ShareAsync(JsonNode volume, string subPath)
    {
        var share = _resources["storages"].Single(storage => storage.Text("name") == $"mesh/{volume["storageName"]}").At("properties.azureFile")!;
        var owner = volume.Text("mountOptions").Split(',').FirstOrDefault(option => option.StartsWith("uid="))?["uid=".Length..] ?? "0";
        return Network.VolumeAsync(Path.Combine(share.Text("shareName"), subPath), owner, share.Text("accessMode") == "ReadWrite" ? "755" : "555");
    }

    /// <summary>The platform's sidecar, with the environment's components.</summary>
    private async Task InjectAsync(JsonNode pod, JsonNode dapr)
    {
        var sidecar = DaprContainer("daprd", $"--app-id={dapr["appId"]}", $"--app-port={dapr["appPort"]}", $"--max-body-size={dapr["httpMaxRequestSize"] ?? 4}Mi",
            "--resources-path=/components", $"--dapr-internal-grpc-port={BetweenSidecars}", $"--placement-host-address={Network.AddressOf("managed-dapr")}:50005");
        Mount(pod, sidecar, await Network.NewVolumeAsync(_resources["daprComponents"].Select(ComponentFile)), "/components");
        AddSidecar(pod, sidecar);
        var token = RandomNumberGenerator.GetHexString(32);
        foreach (var container in pod.All("containers"))
            container.Append("env", new { name = "APP_API_TOKEN", value = token });
    }

    private static (string Name, string Text) ComponentFile(JsonNode resource)
    {
        var (name, component) = (resource.Text("name").Split('/')[1], resource["properties"]!);
        var metadata = component.All("metadata").Select(item => new { name = item["name"], value = ValueOf(item, component) });
        var spec = new { type = component["componentType"], version = component["version"], metadata };
        var file = JsonPaths.Node(new { apiVersion = "dapr.io/v1alpha1", kind = "Component", metadata = new { name }, spec, scopes = component["scopes"] });
        return ($"{name}.yaml", WithRedis(file.ToString()));
    }

    private static string WithRedis(string file) => file.Contains(ServiceBus) ? file.Replace(ServiceBus, "pubsub.redis").Replace("connectionString", "redisHost") : file;

    /// <param name="owner">Has the secrets that it may name.</param>
    private static string ValueOf(JsonNode item, JsonNode owner) =>
        (item["secretRef"] is null ? item : owner.All("secrets").Single(secret => secret.Text("name") == item.Text("secretRef"))).Text("value");

    private static JsonNode? DaprOf(JsonNode app) => app.At("properties.configuration.dapr");

    private static JsonNode[] PortsOf(JsonNode app) => [app.At("properties.configuration.ingress")!, .. app.All("properties.configuration.ingress.additionalPortMappings")];

    private string FromManagedSidecars(string port) =>
        $"ip saddr {{ {string.Join(", ", ContainerApps.Where(app => DaprOf(app) is not null).Select(app => Network.AddressOf(app.Text("name"))))} }} tcp dport {port}";

    private static (string Certificate, string Key) MakeCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Bicep.Domain}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName($"*.{Bicep.Domain}");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(1));
        return (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }
}
