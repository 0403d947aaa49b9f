using Mesh.Accounts.Limits;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Governance.Http;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Mesh.Store.Settings;
using Microsoft.Extensions.Options;

namespace Mesh.Features.Status;

/// <summary>Says of each machine what the ledger, the workers' list, its replicas and their connections know of it.</summary>
public sealed class MachineViews(
    ExpertDirectory experts, ModelDirectory models, ExpertViews views, RecentWork work, DoorUsage doors, IMeshNode node, IOptions<RegistryOptions> options)
{
    private const int MaxModels = 16;

    /// <summary>In the order of <see cref="MachineRow.ByName"/>.</summary>
    /// <param name="byComputer">Workers that share their memory are one row, with the first one's name.</param>
    public List<MachineRow> All(bool byComputer)
    {
        var (rows, tokens, loads) = (new Dictionary<(string Name, bool IsJoined), MachineRow>(), work.Read(), new Dictionary<ExpertId, ExpertLoad>());
        foreach (var peer in models.Ready)
            loads[peer.Replica.Name] = peer.Load;
        foreach (var workers in experts.Workers.GroupBy(worker => byComputer ? worker.Memory.Machine : worker.Name))
        {
            string[] names = [.. workers.Select(worker => worker.Name).Distinct().Order(StringComparer.Ordinal)];
            var profile = workers.MaxBy(worker => (worker.Hardware?.Gpus.Count ?? -1, worker.HostName is not null));
            var row = new MachineRow(names[0], isJoined: false, options.Value.OwnWorkers) { Profile = profile };
            row.Names.AddRange(names[1..]);
            foreach (var name in names)
                rows[(name, false)] = row;
        }
        foreach (var machine in node.Configuration?.Machines ?? [])
            rows[(machine.Name, true)] = new(machine.Name, isJoined: true, machine.Own);
        foreach (var status in experts.Now.All.Select(row => row.Status).Where(views.IsShown))
        {
            var machine = views.MachineOf(status.Id);
            if ((machine ?? status.Worker) is not { } name)
                continue;
            var isJoined = machine is not null;
            if (!rows.TryGetValue((name, isJoined), out var row))
                rows[(name, isJoined)] = row = new(name, isJoined, isJoined ? !experts.IsUntrusted(status.Id) : options.Value.OwnWorkers);
            var sessions = loads.GetValueOrDefault(status.Id)?.AllSessions ?? 0;
            row.Add(new(status, views.StateOf(status).State, sessions, tokens.GetValueOrDefault(status.Id)));
        }
        foreach (var status in experts.ListOwn())
            foreach (var stage in ChainView.Of(status, views.HostOf)?.Stages ?? [])
                rows.GetValueOrDefault((stage.Host, stage.Kind == "joined"))
                    ?.AddStage(new(status.Id.Value, experts.NameOf(status.Id), views.StateOf(status).State, status.Chain!.Pause, stage));
        List<MachineRow> all = [.. rows.Values.Distinct()];
        all.Sort((one, other) => MachineRow.ByName(one, other, byComputer));
        return all;
    }

    /// <summary>What a search looks at.</summary>
    public IEnumerable<string?> TextsOf(MachineRow machine) =>
    [
        .. machine.Names, machine.HostName, machine.Kind, machine.Trust, machine.Computer?.Cpu,
        .. machine.Computer?.Gpus.Select(gpu => gpu.Description) ?? [], .. machine.Replicas.SelectMany(TextsOf),
        .. machine.Stages.SelectMany(stage => new[] { stage.Id, stage.Name }),
    ];

    /// <param name="words">Of the search.</param>
    /// <param name="allTokens">Of all machines.</param>
    public MachineView Of(MachineRow machine, string[] words, long allTokens) => new(
        machine.Name, machine.Kind, machine.State, machine.Trust,
        machine.Computer is { } it ? new(it.Cpu, it.Cores, it.MemoryBytes, [.. it.Gpus.Select(gpu => new GpuView(gpu.Description, gpu.TotalBytes))]) : null,
        [.. machine.Replicas.OrderBy(replica => !WordSearch.Matches(words, TextsOf(replica))).Take(MaxModels).Select(Of)], machine.Replicas.Count,
        machine.Fastest?.TokensPerSecond, machine.Fastest?.PromptTokensPerSecond, machine.Sessions, machine.Tokens, allTokens > 0 ? (double)machine.Tokens / allTokens : 0)
    {
        Stages = machine.Stages.Count > 0 ? [.. machine.Stages.Take(MaxModels)] : null,
        HostsOnlyStages = machine.HostsOnlyStages,
        HostName = machine.HostName,
        Rest = machine.Rest,
        Gave = machine.Names.Select(name => work.GivenBy(name, machine.IsJoined))
            .Aggregate((sum, next) => new(sum.Requests + next.Requests, sum.Tokens + next.Tokens)),
        Took = machine.IsJoined && node.Configuration?.FindMachine(machine.Name) is { HasDoor: true } && doors.Of(machine.Name) is var took
            ? new(took.Requests, took.PromptTokens, took.Tokens) : null,
    };

    private IEnumerable<string?> TextsOf(ReplicaRow replica) => [replica.Status.Id.Value, experts.NameOf(replica.Status.Id), experts.ExpertOf(replica.Status.Id).Value];

    private MachineModelView Of(ReplicaRow replica)
    {
        var view = views.Of(replica.Status);
        return new(
            view.Id, view.Name ?? view.Id, view.State, view.Reason, view.Progress, view.ReplicaOf, view.OnlyByName,
            replica.Speed?.TokensPerSecond, replica.Speed?.PromptTokensPerSecond, replica.Sessions, replica.Tokens, view.Audits);
    }
}
