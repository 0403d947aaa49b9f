using Xunit.Abstractions;

namespace AppHost.Tests.Containers;

/// <summary>What deploy/azure/main.bicep compiles to, under the rules of Container Apps.</summary>
[Collection(nameof(Podman)), Trait("Suite", "Full")]
public sealed class ContainerAppsTests(Podman podman, ITestOutputHelper output) : PlatformContract(podman, output), IAsyncLifetime
{
    private ContainerAppsEnvironment? _azure;

    protected override string Url => ContainerAppsEnvironment.RouterUrl;

    protected override string Certificate => Azure.Certificate;

    protected override IEnumerable<(string, string, int)> Closed =>
        [("router-router", Network.AddressOf("worker-1"), 8081), ("router-router", Network.AddressOf("governance"), 8080)];

    private ContainerAppsEnvironment Azure => _azure ??= new(Network);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _azure?.DisposeAsync().AsTask() ?? Task.CompletedTask;

    protected override async Task StartPlatformAsync()
    {
        await Azure.StartStoresAsync();
        await Azure.StartAsync(await Bicep.ResourcesAsync(new()
        {
            ["registry"] = "",
            ["apiKeys"] = Keys["api-keys"],
            ["governanceApiKey"] = Keys["governance"],
            ["agentApiKey"] = Keys["selfprompt"],
            ["postgresConnection"] = $"host={Network.Host} port={Azure.PostgresPort} user=postgres dbname=postgres sslmode=disable",
            ["serviceBusConnection"] = Azure.ServiceBusConnection,
        }));
    }

    protected override async Task StartAppsAsync()
    {
        foreach (var app in Azure.Apps)
        {
            var (name, first) = (app.Text("name"), app.All("properties.template.containers")[0]);
            Apps[name] = ($"{name}-{first["name"]}", [.. first.All("probes").Select(probe => probe.Text("httpGet.path"))]);
            await Azure.StartReplicaAsync(app);
        }
    }
}
