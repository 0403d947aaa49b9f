using Mesh.Governance.Http.Configurations;
using Mesh.Governance.Http.Genesis;
using Mesh.Governance.Http.Halts;
using Mesh.Ledger.Checkpoints;

namespace Mesh.Governance.Http.Nodes;

/// <summary>A witness's side of fleets: what it tells the replicas that follow it.</summary>
internal sealed partial class GovernedNode
{
    private WitnessChain? _chain;

    public bool IsWitness => !IsReplica && _configuration?.Nodes.Any(n => n.Name == Name) == true;

    /// <summary>Null unless this is a witness of a mesh with fleets, so other meshes pay nothing for it.</summary>
    public WitnessChain? Chain
    {
        get
        {
            if (_configuration?.Fleets is not { Count: > 0 } || !IsWitness)
                return null;
            if (Volatile.Read(ref _chain) is { } known)
                return known;
            lock (_configuring)
                return _chain ??= OpenChain(_genesis!);
        }
    }

    public IReadOnlyList<ConfigurationReceipt> Versions => [.. Volatile.Read(ref _chain)?.After(1) ?? []];

    public WitnessOrders Orders => _halts.Orders;

    /// <summary>The newest committed head, and a task that completes with the next one.</summary>
    public (SignedCheckpoint? Head, Task Next) WatchHead()
    {
        lock (_changing)
            return (_head, (_nextHead ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task);
    }

    private WitnessChain OpenChain(GenesisDocument genesis)
    {
        var chain = new WitnessChain(genesis, _files?.WitnessChanges);
        if (_receipt is { } newest)
            chain.Offer(newest);
        return chain;
    }
}
