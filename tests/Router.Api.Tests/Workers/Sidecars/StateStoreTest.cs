using Dapr.Client;
using Mesh.Testing.Sidecars;

namespace Router.Api.Tests.Workers.Sidecars;

/// <summary>A test with the state store of a real sidecar.</summary>
public abstract class StateStoreTest : IAsyncLifetime
{
    private SidecarProcesses? _sidecar;
    private StoreServer? _server;
    private WorkerHost? _app;

    private protected StateStoreTest(SidecarProcesses? sidecar, string? missing) => (_sidecar, Missing) = (sidecar, missing);

    /// <summary>Why the test is skipped; null where it can run.</summary>
    protected string? Missing { get; }

    protected DaprClient Client { get; private set; } = null!;

    /// <summary>Names a server, as <see cref="StoreServer.Redis"/>: then the sidecar is daprd with that as its store.</summary>
    protected virtual string? Server => null;

    public async Task InitializeAsync()
    {
        if (Missing is null && Server is { } set)
        {
            _server = await StoreServer.StartAsync(set);
            _sidecar = new DaprdProcesses(components: _server.Components, secrets: _server.Secrets);
        }
        if (_sidecar is null)
            return;
        _app = await WorkerHost.StartAsync(new InstantLoader(), $"--DAPR_HTTP_PORT={_sidecar.HttpPort}");
        await _sidecar.StartAsync("router", _app.Port);
        Client = new DaprClientBuilder().UseHttpEndpoint($"http://127.0.0.1:{_sidecar.HttpPort}").UseGrpcEndpoint($"http://127.0.0.1:{_sidecar.GrpcPort}")
            .UseDaprApiToken(_sidecar.ApiToken).Build();
    }

    public async Task DisposeAsync()
    {
        Client?.Dispose();
        if (_sidecar is not null)
            await _sidecar.DisposeAsync();
        if (_app is not null)
            await _app.DisposeAsync();
        if (_server is not null)
            await _server.DisposeAsync();
    }
}
