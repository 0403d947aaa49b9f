using Dapr.Client;
using Mesh.Testing.Sidecars;

namespace Router.Api.Tests.Experts.Sidecars;

/// <summary>A test with the state store of a real sidecar.</summary>
public abstract class StateStoreTest : IAsyncLifetime
{
    private readonly SidecarProcesses? _sidecar;
    private WorkerHost? _app;

    private protected StateStoreTest(SidecarProcesses? sidecar, string? missing) => (_sidecar, Missing) = (sidecar, missing);

    /// <summary>Why the test is skipped; null where it can run.</summary>
    protected string? Missing { get; }

    protected DaprClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        if (_sidecar is null)
            return;
        _app = await WorkerHost.StartAsync(new InstantLoader(), $"--DAPR_HTTP_PORT={_sidecar.HttpPort}");
        await _sidecar.StartAsync("router", _app.Port);
        Client = new DaprClientBuilder().UseHttpEndpoint($"http://127.0.0.1:{_sidecar.HttpPort}").UseGrpcEndpoint($"http://127.0.0.1:{_sidecar.GrpcPort}").Build();
    }

    public async Task DisposeAsync()
    {
        Client?.Dispose();
        if (_sidecar is not null)
            await _sidecar.DisposeAsync();
        if (_app is not null)
            await _app.DisposeAsync();
    }
}
