using Governance.Workflows.Ledger;
using Governance.Workflows.Nodes;
using Mesh.Governance.Configurations;
using Mesh.Governance.Http;
using Mesh.Governance.Http.Nodes;
using Mesh.Governance.Members;
using Mesh.Governance.State;
using Mesh.Workflows;

namespace Governance.Workflows.Witnessing;

/// <summary>
/// Lets an idle mesh sleep between two rounds of cosigning; see <see cref="NodeSleep"/>. It sleeps only when every node has everything, and whatever is new wakes it.
/// So a sleeping node has missed nothing.
/// </summary>
internal sealed class MeshSleep(GovernanceLedger ledger, MeshNodes nodes, NewsDelivery news, IRequiredWorkflows workflows, IMeshNode node, TimeProvider time)
{
    /// <summary>The next head ends the other nodes' calls. Without a quorum there is none, and the calls are cut off after this.</summary>
    private static readonly TimeSpan HeadTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Only on one machine does a call surely end when its other side is gone. Joined machines and fleets need heads, and several routers learn of each other's work by polling.
    /// </summary>
    public static bool IsPossible(MeshConfiguration configuration, Func<string, Uri?> urlOf) =>
        configuration.Machines is not { Count: > 0 } && configuration.Fleets is not { Count: > 0 } && configuration.Nodes.Count(n => n.Kind == NodeKind.Router) <= 1
        && configuration.Nodes.All(n => urlOf(n.Name) is { IsLoopback: true });

    /// <summary>Returns when a node wakes or an entry is appended, and at once unless the mesh is idle.</summary>
    public async Task SleepAsync(CancellationToken cancellationToken)
    {
        var (state, configuration) = (ledger.State, ledger.State.Configuration!);
        // A proposal may wait days for its votes. Each vote and its expiry are entries, which wake the mesh.
        var isDeploying = state.Unfinished.Any(hash => state.Proposals[hash].Status != ProposalStatus.Open);
        if (state.IsHalted || isDeploying || ledger.Committed < state.Size || !configuration.Nodes.All(n => news.IsIdle(n.Name))
            || !IsPossible(configuration, nodes.UrlOf) || (await workflows.ListAsync(cancellationToken)).Any(workflow => workflow.IsReady))
            return;
        var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task[] calls = [.. configuration.Nodes.Select(n => nodes.SleepAsync(n.Name, node.Sign(SleepOrder.TextOf(configuration.Mesh, n.Name))!.ToString(), end.Token))];
        using var woken = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var appended = ledger.Appended.WaitAsync(woken.Token);
        await Task.WhenAny([appended, .. calls]);
        await woken.CancelAsync();
        await appended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ = EndAsync(Task.WhenAll(calls), end);
    }

    private async Task EndAsync(Task calls, CancellationTokenSource end)
    {
        using (end)
        {
            await calls.WaitAsync(HeadTimeout, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await end.CancelAsync();
            await calls.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
