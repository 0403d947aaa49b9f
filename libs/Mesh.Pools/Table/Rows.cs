using Mesh.Contracts.Experts;
using Mesh.Pools.Replicas;

namespace Mesh.Pools.Table;

/// <summary>The rows as the table's loop changes them, between two snapshots. Only the table's loop uses it.</summary>
internal sealed class Rows
{
    private Replica[] _all = [];
    private Dictionary<ExpertId, int> _index = [];
    private ILookup<string?, ReplicaId> _byMachine = Array.Empty<ReplicaId>().ToLookup(_ => (string?)null);

    public WantedReplicas Wanted { get; private set; } = new([]) { IsComplete = false, IsDeferred = true };

    /// <summary>The wanted rows, and then the references of audits.</summary>
    public ArraySegment<Replica> All => _all;

    public ArraySegment<Replica> Listed => All[..Wanted.Specs.Count];

    public IEnumerable<Replica> Own => Listed.TakeWhile(row => !row.IsJoined);

    /// <summary>It is replaced, never changed, so snapshots share it.</summary>
    public IReadOnlyDictionary<ExpertId, int> Index => _index;

    /// <summary>Groups and families must be made anew. That looks at every row, so it is done only after a change that they depend on.</summary>
    public bool NeedsSorting { get; set; }

    public Replica? Find(ReplicaId id) => _index.TryGetValue(id.Name, out var at) ? _all[at] : null;

    /// <param name="machine">Null: the mesh's workers.</param>
    public IEnumerable<Replica> On(string? machine) => _byMachine[machine].Select(id => Find(id)!);

    /// <returns>The row as it was.</returns>
    public Replica Put(Replica row)
    {
        var at = _index[row.Id.Name];
        (var before, _all[at]) = (_all[at], row);
        NeedsSorting |= SortedBy(before) != SortedBy(row);
        return before;
    }

    public void Replace(IEnumerable<Replica> rows, WantedReplicas wanted)
    {
        (_all, Wanted, NeedsSorting) = ([.. rows], wanted, true);
        _index = _all.Index().ToDictionary(row => row.Item.Id.Name, row => row.Index);
        _byMachine = _all.ToLookup(row => row.Source.Machine ?? row.FleetWorker?.Name, row => row.Id);
    }

    private static (ReplicaState, bool, bool, bool, bool, object?, ModelCard?, object?, string?, bool) SortedBy(Replica row) =>
        (row.State, row.IsLoading, row.Observed.IsDownloading, row.Observed.HasProvenVocabulary, row.IsHost, row.Observed.Server,
            row.Card, row.Peer, row.Digest,
            row.IsOnVotedMachine);
}
