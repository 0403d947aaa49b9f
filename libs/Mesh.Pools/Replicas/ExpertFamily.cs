using System.Collections.Immutable;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>Experts that share their ordinary tokens. Each family gets a pool. It holds nothing itself, but reads the table's newest snapshot.</summary>
public sealed class ExpertFamily : IExpertPool
{
    private readonly Func<ReplicaSnapshot> _now;

    internal ExpertFamily(string key, Func<ReplicaSnapshot> now) => (Key, _now) = (key, now);

    /// <inheritdoc cref="ModelPool.Family"/>
    public string Key { get; }

    /// <summary>It is one model of other servers.</summary>
    public bool IsOnServer { get; internal init; }

    /// <summary>The expert whose tokenizer and template the family has in common, with its card: the first that writes. Null until a header is read.</summary>
    /// <remarks>A family keeps its leader when all its experts are gone.</remarks>
    public ExpertStatus? Leader => _now().Families.MembersOf(this).Leader;

    public ImmutableArray<ExpertPeer> Peers => _now().Families.MembersOf(this).Peers;

    public bool IsLoading(ExpertId? id)
    {
        var now = _now();
        return now.Families.MembersOf(this).Online.Any(member => (id is null || member.Name == id) && now.Find(member)!.IsLoading);
    }

    public string? RefusalOf(ReplicaId replica) => _now().Find(replica) is { State: ReplicaState.Refused } row ? row.Status.Reason : null;

    public string? RestOf(ReplicaId replica) => _now().Find(replica)?.Status is { Rest: not null, IsAway: true } status ? status.Reason : null;

    public async Task WaitForChangeAsync(ImmutableArray<ExpertPeer> seen, CancellationToken cancellationToken)
    {
        for (var now = _now(); now.Families.MembersOf(this).Peers == seen; now = _now())
            await now.Replaced.WaitAsync(cancellationToken);
    }
}
