using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;
using Mesh.Store.Settings;
using Mesh.Testing;
using Mesh.Testing.Sidecars;
using Mesh.Workers;
using Mesh.Workers.Actors;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Router.Api.Tests.Workers.Sidecars;

/// <summary>A worker in this process behind a real sidecar; the expert's actor is configured through it and reached by one transport.</summary>
public abstract class SidecarFixture : IChannelFixture, IAsyncLifetime
{
    private readonly SidecarProcesses? _sidecar;
    private readonly TransportKind _kind;
    private WorkerHost? _worker;
    private DaprActorCalls? _actors;
    private IExpertConnection? _connection;

    private protected SidecarFixture(SidecarProcesses? sidecar, TransportKind kind, string? missing) => (_sidecar, _kind, Missing) = (sidecar, kind, missing);

    public string? Missing { get; }

    public IExpertChannel Channel => _connection!;

    public async Task InitializeAsync()
    {
        if (Missing is not null)
            return;
        _worker = await WorkerHost.StartAsync(null, $"--DAPR_HTTP_PORT={_sidecar!.HttpPort}");
        await _sidecar.StartAsync(ExpertActorContract.AppId, _worker.Port);
        var options = Options.Create(new RegistryOptions { Transport = _kind });
        var settings = new ConfigurationBuilder().AddInMemoryCollection([new("DAPR_HTTP_PORT", $"{_sidecar.HttpPort}")]).Build();
        _actors = new DaprActorCalls(options, TimeProvider.System, settings);
        var status = await ReadyAsync(_actors, WorkerHost.Spec("lexicon"));
        options.Value.CallTimeout = TimeSpan.FromMinutes(1);   // from here on a call that takes too long is not tried again
        var workers = LocalSidecar.ActorsOver(_actors);
        var transport = new ExpertTransport(workers, workers, () => 1, new(), options, TimeProvider.System, NullLoggerFactory.Instance);
        _connection = await transport.ConnectAsync(new(status.Id), isRelayed: false, CancellationToken.None);
    }

    public async Task DisposeAsync()
    {
        if (_connection is not null)
            await _connection.DisposeAsync();
        _actors?.Dispose();
        if (_sidecar is not null)
            await _sidecar.DisposeAsync();
        if (_worker is not null)
            await _worker.DisposeAsync();
    }

    private static async Task<ExpertStatus> ReadyAsync(DaprActorCalls actors, ExpertSpec spec)
    {
        ExpertStatus? status = null;
        await Eventually.HoldsAsync(
            async () => (status = await actors.AskAsync<ExpertStatus>(ExpertActorContract.ActorType, new(spec.Id), ExpertActorContract.Configure, spec, default))
                .State == ExpertState.Ready, $"{spec.Id} is ready",
            seen: () => $"{status?.State} {status?.Reason}", notYet: fault => fault is ExpertUnreachableException);
        return status!;
    }
}
