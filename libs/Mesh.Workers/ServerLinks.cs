using Mesh.Contracts.Experts;
using Mesh.Contracts.Servers;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Hosting;
using Mesh.Platform.Catalog;
using Mesh.Pools.Experts;
using Mesh.Pools.Replicas;
using Mesh.Servers;

namespace Mesh.Workers;

/// <summary>
/// The ways to other servers. The router watches those that the mesh's people have named. A joined machine watches its own and reports their lists, so their keys
/// stay there. Safe for concurrent use.
/// </summary>
/// <param name="directory">It is made of the table's hosts, so it cannot be had at the start.</param>
public sealed class ServerLinks(
    Func<ExpertDirectory> directory, Func<ExpertId, string, IServer> onMachine, MeshVia via, NodeSleep sleep, IConfiguration configuration, TimeProvider time) : BackgroundService
{
    private readonly Dictionary<ExpertId, ServerWatch> _watches = [];

    /// <inheritdoc cref="IReplicaHost.Changed"/>
    public event Action<string?>? Changed;

    /// <summary>The status of the row's server. It has no list until that server has answered or failed once.</summary>
    public ExpertStatus StatusOf(Replica row)
    {
        var (id, asking) = (row.Id.Name, new ExpertStatus { Id = row.Id.Name, State = ExpertState.Loading });
        if (row.Spec.ListedBy is { } server)
            return directory().Find(server) is { Server: not null } status ? status : asking;
        var isOfCatalogue = directory().Catalogue?.Experts.Any(spec => spec.Source.Server == row.Source.Server) == true;
        if (ServerAddress.FaultOf(row.Spec.ModelPath, isAtRunTime: !isOfCatalogue) is { } fault)
            return ExpertStatus.OfServer(id, new("", []) { Fault = fault, IsRefused = true });
        lock (_watches)
        {
            if (!_watches.TryGetValue(id, out var watch))
                _watches[id] = watch = new(
                    ServerAddress.Parse(row.Spec.ModelPath).From(Path.Combine(Path.GetFullPath(GovernanceOptions.DataFolder(configuration)), ServerAddress.KeyFolder)),
                    () => via.Value, () => sleep.Awake, _ => Changed?.Invoke(null), time);
            return watch.Listing is { } listing ? ExpertStatus.OfServer(id, listing) : asking;
        }
    }

    /// <exception cref="ExpertUnreachableException">Its server was removed.</exception>
    public IServer ServerOf(Replica row)
    {
        var server = row.Spec.ListedBy ?? row.Id.Name;
        if (row.Source.Machine is { } machine)
            return onMachine(server, machine);
        lock (_watches)
            return _watches.GetValueOrDefault(server)?.Server ?? throw new ExpertUnreachableException(row.Id.Name, "Its server was removed.");
    }

    public Task CloseAsync(ExpertId server)
    {
        lock (_watches)
            return _watches.Remove(server, out var watch) ? watch.DisposeAsync().AsTask() : Task.CompletedTask;
    }

    /// <summary>Answers may run until the router's shutdown has ended, so the watches outlive the loop.</summary>
    public override void Dispose()
    {
        lock (_watches)
            foreach (var server in _watches.Keys.ToArray())
                _ = CloseAsync(server);
        base.Dispose();
    }

    /// <summary>Passes each change of a server's row on to the rows of its models.</summary>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        HashSet<(ExpertSpec Spec, ReplicaState, ServerListing?)> known = [];
        for (var now = directory().Now; ;)
        {
            var found = now.All.Where(row => row.IsServer).Select(row => (row.Spec, row.State, row.Status.Server)).ToHashSet();
            if (found.Count + known.Count > 0)
                await directory().FollowServersAsync(stoppingToken);
            foreach (var machine in found.Except(known).Select(server => server.Spec.Source.Machine).Distinct())
                Changed?.Invoke(machine);
            known = found;
            // A new list or state makes new groups, so most snapshots need no look at the rows.
            for (var groups = now.Groups; now.Groups == groups; now = directory().Now)
                await now.Replaced.WaitAsync(stoppingToken);
        }
    }
}
