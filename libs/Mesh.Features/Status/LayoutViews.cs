using Mesh.Contracts.Experts;
using Mesh.Diagnosis.Layouts;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Pools.Memory;

namespace Mesh.Features.Status;

/// <summary>Makes the layout that records are replayed in. Other servers manage their own memory, so it leaves them out.</summary>
public sealed class LayoutViews(MachineViews machines, ExpertViews views, ExpertDirectory experts, ModelDirectory models, IMeshNode node)
{
    public MeshLayout Now()
    {
        var statuses = experts.Now.All.Select(row => row.Status).Where(status => status.Memory is not null).ToLookup(MachineOf);
        var hosts = machines.All(byComputer: false).Where(row => row.State is not ("away" or "resting" or "unreachable" or "quarantined" or "offline"))
            .Select(row => MachineOf(row, statuses[row.Name])).OfType<LayoutMachine>().DistinctBy(one => one.Name).ToDictionary(one => one.Name);
        var placed = (node.Configuration?.Tunings ?? []).ToDictionary(tuning => tuning.Expert, tuning => tuning.Machines);
        var all = experts.Experts.Select(id => ModelOf(id, hosts, placed.GetValueOrDefault(id))).OfType<LayoutModel>();
        var ensembles = models.List().Where(model => model is { Expert: null, Consensus: null }).DistinctBy(model => model.Name)
            .ToDictionary(model => model.Name, IReadOnlyList<string> (model) => [.. model.Members.Select(member => member.Id.Value)]);
        return new(hosts, all.ToDictionary(model => model.Spec.Id.Value), ensembles, models.Default.Queue.BaseLimits);
    }

    private static LayoutMachine? MachineOf(MachineRow row, IEnumerable<ExpertStatus> statuses) =>
        (row.Profile?.Memory ?? statuses.FirstOrDefault()?.Memory) is not { } memory ? null : new(row.Name, memory)
        {
            Worker = row.Profile,
            Computer = row.Computer,
            TakesModels = !row.IsJoined || (row.Trust == "own" && statuses.Any(status => status.TakesTuning)),
        };

    private string MachineOf(ExpertStatus status) => views.MachineOf(status.Id) ?? status.Worker ?? "";

    private LayoutModel? ModelOf(ExpertId expert, Dictionary<string, LayoutMachine> hosts, IReadOnlyList<string>? placed)
    {
        var replicas = (
            from id in experts.Now.Groups.ServingReplicasOf(expert)
            let row = experts.Now.Find(new(id))
            where row is { Obstacle: not Obstacle.NoWorker, Status: { Model.IsOnServer: false, Memory: not null } }
            where views.StateOf(row.Status).State is "ready" or "unloaded" or "loading" or "draining" or "halted"
            where hosts.ContainsKey(MachineOf(row.Status))
            select new LayoutReplica(MachineOf(row.Status), row.Status, experts.SpecOf(id)?.KeepAlive))
            .DistinctBy(replica => replica.Machine).ToList();
        if (replicas.FindAll(replica => placed?.Contains(replica.Machine) == true) is { Count: > 0 } chosen)
            replicas = chosen;
        var pool = models.PoolOf(expert);
        return replicas.Count == 0 || experts.SpecOf(expert) is not { } spec ? null
            : new(spec, experts.NameOf(expert), pool.Family, replicas)
            {
                IsPlaced = placed is not null,
                IsSpecialist = spec.Adapters.Count > 0 || experts.ExamplesOf(expert).Count > 0
                    || (pool.Settings.GateModel is { } gate && gate.Tokenizer == pool.Fingerprint && gate.Experts.Contains(expert.Value)),
            };
    }
}
