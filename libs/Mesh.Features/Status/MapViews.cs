using Mesh.Contracts.Experts;
using Mesh.Features.Requests.Running;
using Mesh.Platform.Catalog;
using Mesh.Pools;
using Mesh.Pools.Experts;

namespace Mesh.Features.Status;

/// <summary>Makes the map from the list of machines, the other servers and the live requests.</summary>
public sealed class MapViews(MachineViews machines, ExpertViews views, ExpertDirectory experts, ModelDirectory models)
{
    private const int MaxOthers = 12, MaxModels = 6, MaxChains = 4;
    private const string RouterId = "router", RestId = "rest";

    public MeshMap Of(int revision, List<LiveRequest> requests)
    {
        List<MachineRow> all = [.. machines.All(byComputer: true), .. Servers()];
        var home = all.Find(row => row.Profile?.HostName == Environment.MachineName);
        var others = all.FindAll(row => row != home);
        // Whether a machine has worked changes seldom. How much it has worked would shuffle the picture.
        var shown = others.Count <= MaxOthers ? [.. others]
            : others.OrderByDescending(row => (row.Stages.Count > 0, row.IsServer, row.Tokens + row.Sessions > 0))
                .Take(MaxOthers - 1).ToHashSet();
        var (flows, busy) = FlowsOf(requests, all, home?.Id ?? RouterId, row => row == home || shown.Contains(row) ? row.Id : RestId);
        List<MapNode> nodes =
        [
            home is null ? new(RouterId, RouterId, Environment.MachineName, "ready") : NodeOf(home, busy),
            .. others.Where(shown.Contains).Select(row => NodeOf(row, busy)),
        ];
        if (shown.Count < others.Count)
            nodes.Add(RestOf(others.FindAll(row => !shown.Contains(row))));
        var chains =
            from status in experts.ListOwn()
            let chain = ChainView.Of(status, views.HostOf)
            where chain is not null
            let id = status.Id.Value
            select new MapChain(id, experts.NameOf(status.Id), views.StateOf(status).State, busy.Contains(id), chain.Pause, chain.Stages);
        return new(revision, nodes, [.. chains.Take(MaxChains)], flows);
    }

    /// <summary>Those that the router calls itself. A server on a joined machine is part of that machine.</summary>
    private IEnumerable<MachineRow> Servers()
    {
        var entries =
            from status in experts.ListWithServers()
            let spec = experts.SpecOf(status.Id)
            where spec is { Source.Kind: SourceKind.Server }
            group status by ServerAddress.OrNull(spec.Source.Server.ModelPath)?.Url.Authority ?? status.Id.Value;
        foreach (var server in entries.OrderBy(server => server.Key, StringComparer.Ordinal))
        {
            var row = new MachineRow(server.Key, isJoined: false, isOwn: true) { IsServer = true };
            foreach (var status in server)
                row.Add(new(status, views.StateOf(status).State, 0, 0));
            yield return row;
        }
    }

    /// <returns>Also the ids of the replicas that work on them.</returns>
    private (List<MapFlow>, HashSet<string>) FlowsOf(List<LiveRequest> requests, List<MachineRow> all, string home, Func<MachineRow, string> idOf)
    {
        if (requests.Count == 0)
            return ([], []);
        var hosts = all.SelectMany(
            row => row.Replicas.Select(replica => replica.Status.Id.Value).Concat(row.Stages.Select(stage => stage.Id)), (row, id) => (row, id))
            .ToLookup(one => one.id, one => idOf(one.row));
        var doors = all.Where(row => row.IsJoined).ToDictionary(row => row.Name, idOf);
        // A request outlasts a replica that has failed, or has finished its part.
        var working = models.Ready.Where(peer => peer.Load.Sessions + peer.Load.Outstanding > 0).Select(peer => peer.Replica.Name).ToHashSet();
        var (flows, busy) = (new Dictionary<(string, string), MapFlow>(), new HashSet<string>());
        foreach (var request in requests)
        {
            if ((request.Door is null ? home : doors.GetValueOrDefault(request.Door)) is not { } origin)
                continue;   // its machine was revoked
            var asked = request.Replicas.Select(one => (Id: one.Name.Value, one.IsNew, Runs: request.IsRunning && working.Contains(one.Name)))
                .Where(one => one.IsNew || one.Runs).ToList();
            busy.UnionWith(asked.Select(one => one.Id));
            foreach (var node in asked.SelectMany(one => hosts[one.Id], (one, id) => (id, one.Runs)).GroupBy(one => one.id, one => one.Runs))
            {
                var flow = flows.GetValueOrDefault((origin, node.Key)) ?? new(origin, node.Key, 0, 0);
                flows[(origin, node.Key)] = node.Contains(true) ? flow with { Running = flow.Running + 1 } : flow with { Ended = flow.Ended + 1 };
            }
        }
        return ([.. flows.Values], busy);
    }

    private MapNode NodeOf(MachineRow row, HashSet<string> busy)
    {
        var (main, gpu) = MapMemories.Of(row);
        var stages = row.Stages.Select(part =>
            new MapModel(part.Id, part.Name, row.State is "away" or "resting" ? row.State : part.State, 0, busy.Contains(part.Id), part.Stage));
        var whole =
            from replica in row.Replicas
            let id = replica.Status.Id
            where !replica.Status.IsHost && ChainView.Of(replica.Status) is null && replica.Status is not { IsAway: true, Model: null }
            orderby MachineRow.States.IndexOf(replica.State), replica.Tokens + replica.Sessions == 0 && row.Replicas.Count > MaxModels
            let name = experts.NameOf(experts.ExpertOf(id))
            select new MapModel(id.Value, name, replica.State, replica.Status.Progress, busy.Contains(id.Value), null);
        List<MapModel> all = [.. stages, .. whole];
        return new(row.Id, row.Kind, row.HostName, row.State)
        {
            Rest = row.Rest,
            Memory = main,
            GpuMemory = gpu,
            Models = [.. all.Take(MaxModels)],
            ModelCount = all.Count,
        };
    }

    private static MapNode RestOf(List<MachineRow> rows)
    {
        var states = rows.CountBy(row => row.State).OrderBy(count => MachineRow.States.IndexOf(count.Key)).ToList();
        var memories = rows.Where(row => row.State != "away").Select(MapMemories.Of).ToList();
        return new(RestId, RestId, "", states[0].Key)
        {
            Memory = MapMemories.Sum(memories.Select(memory => memory.Main)),
            GpuMemory = MapMemories.Sum(memories.Select(memory => memory.Gpu)),
            States = states.ToDictionary(),
        };
    }
}
