using System.ComponentModel;
using System.Diagnostics.Metrics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Mesh.Governance.Http;
using Mesh.Governance.Members;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Queueing;
using Mesh.Store;
using Router.Api.Http.OpenApi;

namespace Router.Api.Fleets;

internal sealed record DemandReport(
    [property: Description("Requests that run or wait now, at all routers. Background work does not count.")] int Requests,
    [property: Description("The most of the last minute.")] int Peak,
    [property: Description("By name. For a fleet of workers, only requests whose model runs on workers count.")] IReadOnlyDictionary<string, FleetDemand> Fleets);

internal sealed record FleetDemand(int Requests, int Peak, [property: Description("Its replicas that are connected.")] int Replicas);

/// <summary>What one router tells the others.</summary>
/// <param name="Fleet">Null: it is a fixed router.</param>
internal sealed record DemandNote(string? Fleet, DemandSample All, DemandSample OnWorkers);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(DemandReport)), JsonSerializable(typeof(DemandNote))]
internal sealed partial class DemandJson : JsonSerializerContext;

/// <summary>
/// <c>GET /mesh/demand</c> and its metrics: the numbers that a platform scales fleets by. They are sums over the routers that share a database.
/// Without it, or while it is down, a router gives its own.
/// </summary>
internal sealed class MeshDemand(
    ModelDirectory models, ExpertDirectory experts, IMeshNode node, IMeterFactory meters, TimeProvider time, SharedDatabase? database = null)
    : BackgroundService
{
    private static readonly TimeSpan ExchangeInterval = TimeSpan.FromSeconds(1), NoteLifetime = TimeSpan.FromSeconds(10);
    private volatile DemandNote[] _others = [];

    public static void Map(IEndpointRouteBuilder app) => app
        .MapGet("/mesh/demand", (MeshDemand demand) => TypedResults.Json(demand.Read(), DemandJson.Default.DemandReport))
        .Describe<DemandReport>("Mesh", "Counts the requests that run or wait, for an autoscaler such as KEDA.");

    public DemandReport Read()
    {
        var (routers, second) = ((DemandNote[])[Own(), .. _others], time.GetUtcNow().ToUnixTimeSeconds());
        var (all, onWorkers) = (DemandSample.Sum([.. routers.Select(note => note.All)], second), DemandSample.Sum([.. routers.Select(note => note.OnWorkers)], second));
        var workers = experts.Now.Wanted.FleetWorkers;
        return new(all.Requests, all.Peak, (node.Configuration?.Fleets ?? []).ToDictionary(fleet => fleet.Name, fleet => fleet.Role == NodeKind.Worker
            ? new FleetDemand(onWorkers.Requests, onWorkers.Peak, workers.Count(worker => worker.Fleet == fleet.Name))
            : new FleetDemand(all.Requests, all.Peak, routers.Count(note => note.Fleet == fleet.Name))));
    }

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        var meter = meters.Create("Mesh.Router");
        meter.CreateObservableGauge("mesh.demand.requests", () => Measure(demand => demand.Requests), "{request}",
            "Requests that run or wait at all routers; with 'fleet', those that need that fleet.");
        meter.CreateObservableGauge("mesh.demand.peak", () => Measure(demand => demand.Peak), "{request}", "The most of them in the last minute.");
        meter.CreateObservableGauge("mesh.fleet.replicas", () => Measure(demand => demand.Replicas).Skip(1), "{replica}",
            "Replicas that serve, by fleet.");
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (; database is not null; await Task.Delay(ExchangeInterval, time, stoppingToken))
            try
            {
                var notes = await database.ExchangeAsync("demand", JsonSerializer.Serialize(Own(), DemandJson.Default.DemandNote), NoteLifetime, stoppingToken);
                _others = [.. notes.Select(note => JsonSerializer.Deserialize(note, DemandJson.Default.DemandNote)).OfType<DemandNote>()];
            }
            catch (Exception fault) when (fault is StateStoreException or JsonException)
            {
                _others = [];
            }
    }

    private DemandNote Own() => new(node.Fleet?.Name, models.Demand.Read(), models.WorkerDemand.Read());

    private IEnumerable<Measurement<int>> Measure(Func<FleetDemand, int> value)
    {
        var report = Read();
        return report.Fleets.Select(fleet => new Measurement<int>(value(fleet.Value), new KeyValuePair<string, object?>("fleet", fleet.Key)))
            .Prepend(new(value(new(report.Requests, report.Peak, 0))));
    }
}
