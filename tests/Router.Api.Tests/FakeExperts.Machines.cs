using System.Collections.Concurrent;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Router.Api.Tests;

/// <summary>A model on a machine that joined.</summary>
internal sealed record FakeReplica(string Name, string? Of = null, bool IsOwn = false)
{
    public string Machine => Name.Split('.')[0];
    public ExpertState State { get; init; } = ExpertState.Ready;
    public string? Reason { get; init; }
    public bool IsAway { get; init; }
    public bool OnlyByName { get; init; }
    public float Speed { get; init; } = 20;
    public Computer? Computer { get; init; } = new("Ryzen 7", 8, 32_000_000_000, []);
}

internal sealed partial class FakeExperts
{
    private readonly ConcurrentDictionary<ExpertId, FakeReplica> _joined = [];

    public void Join(params FakeReplica[] replicas)
    {
        var known = new Dictionary<ExpertId, ExpertStatus>(_known);
        foreach (var replica in replicas)
        {
            var (id, card) = (ExpertId.Parse(replica.Name), Card(replica.Name) with { TokensPerSecond = replica.Speed, PromptTokensPerSecond = 10 * replica.Speed });
            var state = replica.IsAway ? ExpertState.Loading : replica.State;
            _joined[id] = replica;
            _real[id] = new(card, new DeadChannel(id)) { Id = ExpertOf(id), OnlyByName = replica.OnlyByName };
            known[id] = new()
            {
                Id = id,
                State = state,
                Reason = replica.Reason,
                IsAway = replica.IsAway,
                Worker = "worker-1",
                Model = state == ExpertState.Ready ? card : null,
                Computer = replica.Computer,
            };
        }
        _known = known;
        Rebuild();
    }

    public ExpertLoad LoadOf(string replica) => _real[ExpertId.Parse(replica)].Load;

    public ExpertStatus? Find(ExpertId name) => _known.GetValueOrDefault(name);

    public ExpertId ExpertOf(ExpertId name) => _joined.GetValueOrDefault(name)?.Of is { } expert ? ExpertId.Parse(expert) : name;

    public IReadOnlyList<ExpertId> ReplicasOf(ExpertId name) => [name, .. _known.Keys.Where(id => _joined.GetValueOrDefault(id)?.Of == name.Value)];

    public bool IsUntrusted(ExpertId replica) => _joined.GetValueOrDefault(replica) is { IsOwn: false };

    public bool IsOnlyByName(ExpertId replica) => _joined.GetValueOrDefault(replica) is { OnlyByName: true };

    private string? MachinePathOf(ExpertId id) => _joined.GetValueOrDefault(id) is { } replica ? MachineModel.Of(replica.Machine) : null;
}
