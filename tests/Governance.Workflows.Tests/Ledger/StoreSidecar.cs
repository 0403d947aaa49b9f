using Dapr.Client;
using Governance.Workflows.Ledger;
using Governance.Workflows.Settings;
using Grpc.Net.Client;
using Mesh.Ledger.Log;
using Mesh.Testing.Sidecars;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Governance.Workflows.Tests.Ledger;

/// <summary>A real sidecar over a store of some kind, and ledger stores over it.</summary>
internal sealed class StoreSidecar : IAsyncDisposable
{
    public const string Embedded = "embedded", Sqlite = "sqlite";
    private readonly List<DaprClient> _clients = [];
    private readonly StoreServer? _server;
    private readonly SidecarProcesses _sidecar;
    private readonly WebApplication _app = Silent();

    private StoreSidecar(string kind, StoreServer? server) => (_server, _sidecar) = (server, kind == Embedded ? new EmbeddedProcesses() : new DaprdProcesses(components: server?.Components, secrets: server?.Secrets));

    /// <summary>Why it cannot run here; null: it can.</summary>
    public static string? MissingFor(string kind) =>
        kind == Embedded ? null : DaprPrograms.Missing ?? (kind == Sqlite ? null : StoreServer.MissingFor(kind));

    public static async Task<StoreSidecar> StartAsync(string kind)
    {
        var started = new StoreSidecar(kind, kind is Embedded or Sqlite ? null : await StoreServer.StartAsync(kind));
        started._app.Urls.Add("http://127.0.0.1:0");
        await started._app.StartAsync();
        await started._sidecar.StartAsync("governance", new Uri(started._app.Urls.First()).Port);
        return started;
    }

    /// <param name="wire">What its calls go through; null: nothing.</param>
    public DaprClient Client(DelegatingHandler? wire = null)
    {
        var builder = new DaprClientBuilder().UseHttpEndpoint($"http://127.0.0.1:{_sidecar.HttpPort}").UseGrpcEndpoint($"http://127.0.0.1:{_sidecar.GrpcPort}");
        if (wire is not null)
            builder.UseGrpcChannelOptions(new GrpcChannelOptions { HttpHandler = wire, ThrowOperationCanceledOnCancellation = true });
        var client = builder.Build();
        lock (_clients)
            _clients.Add(client);
        return client;
    }

    /// <inheritdoc cref="Client"/>
    public ILedgerStore Store(DelegatingHandler? wire = null) =>
        new DaprLedgerStore(Client(wire), Options.Create(new ServiceOptions { StoreTimeout = TimeSpan.FromMinutes(1) }), TimeProvider.System);

    private static WebApplication Silent()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        return builder.Build();
    }

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(c => c.Dispose());
        await _sidecar.DisposeAsync();
        await _app.DisposeAsync();
        if (_server is not null)
            await _server.DisposeAsync();
    }
}
