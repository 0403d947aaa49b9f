using System.Collections.Immutable;
using Mesh.Contracts.Experts;

namespace Mesh.Pools.Replicas;

/// <summary>The table at one moment, with what follows from its rows. A replica that it lists as ready is in its family's pool. Immutable.</summary>
public sealed class ReplicaSnapshot
{
    private readonly TaskCompletionSource _replaced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ImmutableArray<Replica> _rows;
    private readonly IReadOnlyDictionary<ExpertId, int> _index;

    /// <param name="index">The position of each row, by its name.</param>
    internal ReplicaSnapshot(ImmutableArray<Replica> rows, IReadOnlyDictionary<ExpertId, int> index, WantedReplicas wanted, ReplicaGroups groups, ExpertFamilies families)
    {
        (_rows, _index, Wanted, Groups, Families) = (rows, index, wanted, groups, families);
        IsListing = Own.Any(row => row.IsServer ? !wanted.ListedServers.Contains(row.Id.Name) : row is { IsOnServer: true, State: ReplicaState.Inspecting });
        // A server that is slow to answer keeps no model of the mesh's own waiting.
        IsStarting = !wanted.IsComplete || (IsListing && families.MembersOf(families.All[0]).Leader is null)
            || Own.Any(row => row is { IsAwaited: true, IsCold: true, Observed.Model: null, IsLoading: true, Source.Kind: not SourceKind.Server });
    }

    /// <summary>The rows in the order of the catalogue, without the references of audits.</summary>
    public IEnumerable<Replica> All => _rows.Take(Wanted.Specs.Count);

    /// <summary>The rows on the mesh's workers. Joined machines are not looked at, however many there are.</summary>
    public IEnumerable<Replica> Own => All.TakeWhile(row => !row.IsJoined);

    public WantedReplicas Wanted { get; }

    public ReplicaGroups Groups { get; }

    public ExpertFamilies Families { get; }

    /// <summary>The headers of the catalogue's experts are still being read, so the ensembles are not known yet.</summary>
    public bool IsStarting { get; }

    /// <summary>A server is being asked for its models for the first time, so names may be missing.</summary>
    public bool IsListing { get; }

    /// <summary>Completes when the table has a newer snapshot.</summary>
    public Task Replaced => WaitAsync();

    /// <summary>Also finds the reference of an audit.</summary>
    public Replica? Find(ReplicaId id) => _index.TryGetValue(id.Name, out var at) ? _rows[at] : null;

    /// <summary>A trusted machine's <see cref="ModelCard.OwnName"/>, also while the machine has been away since the start.</summary>
    internal string? OwnNameOf(Replica? row) => row is not { IsJoined: true, IsUntrusted: false } ? null
        : row.Card is { } card ? card.OwnName : Wanted.Known.GetValueOrDefault(row.Id.Name)?.OwnName;

    internal void OnReplaced() => _replaced.SetResult();

    /// <summary>The await brings the caller's own context in. A combinator on the bare task would go through the thread pool, which a seeded simulation cannot order.</summary>
    private async Task WaitAsync() => await _replaced.Task;
}
