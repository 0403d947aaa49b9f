using Mesh.Governance.Acts;
using Mesh.Governance.Http.Hosting;
using Mesh.Governance.Members;
using Mesh.Ledger.Leases;
using Mesh.Ledger.Signing;

namespace Mesh.Governance.Http.Nodes;

internal sealed partial class GovernedNode
{
    /// <summary>Under <see cref="OnLeaseLost.Halt"/> a lease that lapses ends all streams, so such a node keeps the mesh awake.</summary>
    private bool MaySleep => !IsReplica && _options.OnLeaseLost == OnLeaseLost.Readonly && !IsHalted && Lease == LeaseState.Held;

    /// <summary>Sleeps until this node has work or the token ends. Returns at once if it is not idle.</summary>
    /// <param name="order">A signed <see cref="SleepOrder"/>. Repeating it gains nothing: the next head ends the sleep, and without heads there is no lease to begin one.</param>
    /// <exception cref="NodeRefusedException">Governance did not sign it for this node.</exception>
    public Task SleepAsync(SignedNote order, CancellationToken cancellationToken)
    {
        var configuration = RequireGenesis();
        if (order.Text != SleepOrder.TextOf(configuration.Mesh, Name)
            || !configuration.Nodes.Any(node => node.Kind == NodeKind.Governance && order.IsSignedBy(node.Verifier.As(KeyKind.Note))))
            throw new NodeRefusedException(403, ActCode.WrongSignature, "Only this mesh's governance may put this node to sleep.");
        return MaySleep ? _sleep.SleepAsync(WatchLease, cancellationToken) : Task.CompletedTask;
    }

    /// <summary>Wakes the mesh, and waits for the lease if it slept.</summary>
    public Task WakeAsync(CancellationToken cancellationToken)
    {
        _sleep.Wake();
        return _sleep.Renewed.WaitAsync(cancellationToken);
    }
}
