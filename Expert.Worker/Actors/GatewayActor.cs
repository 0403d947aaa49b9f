using Dapr.Actors;
using Dapr.Actors.Runtime;
using Mesh.Contracts.Experts;
using Mesh.Contracts.Steps;
using Mesh.Governance.Http;
using Mesh.Tunnels;

namespace Expert.Worker.Actors;

/// <summary>The methods of <see cref="GatewayActorContract"/>; Dapr finds them by name.</summary>
public interface IGatewayActor : IActor
{
    /// <inheritdoc cref="GatewayActorContract.Announce"/>
    Task AnnounceAsync(string gateway);

    /// <inheritdoc cref="GatewayActorContract.List"/>
    Task<string[]> ListAsync();

    /// <inheritdoc cref="GatewayActorContract.Follow"/>
    Task<MachineChanges> FollowAsync(MachinesQuery query);

    /// <inheritdoc cref="GatewayActorContract.DeletePrompts"/>
    Task DeletePromptsAsync(PromptDeletions deletions);
}

[Actor(TypeName = GatewayActorContract.ActorType)]
internal sealed class GatewayActor(ActorHost host, MachineTunnels tunnels, DeletionRelay relay, NodeSleep sleep, TimeProvider time)
    : Actor(host), IGatewayActor
{
    private readonly Dictionary<string, TimeSpan> _heard = [];

    public Task AnnounceAsync(string gateway)
    {
        Expire();
        if (_heard.Count < WorkerActorContract.MaxWorkers || _heard.ContainsKey(gateway))
            _heard[gateway] = sleep.AwakeTime;
        return Task.CompletedTask;
    }

    public Task<string[]> ListAsync()
    {
        Expire();
        return Task.FromResult<string[]>([.. _heard.Keys]);
    }

    public async Task<MachineChanges> FollowAsync(MachinesQuery query)
    {
        var feed = tunnels.Changes;
        if (query.Epoch != feed.Epoch)
            return feed.Read(0) with { Gone = [] };
        var wait = TimeSpan.FromTicks(Math.Clamp(query.Wait.Ticks, 0, GatewayActorContract.MaxWait.Ticks));
        await feed.After(query.Position).WaitAsync(wait, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return feed.Read(query.Position);
    }

    public Task DeletePromptsAsync(PromptDeletions deletions)
    {
        relay.Take(deletions);
        return Task.CompletedTask;
    }

    private void Expire()
    {
        foreach (var (gateway, heard) in _heard)
            if (sleep.AwakeTime - heard > GatewayActorContract.AnnounceInterval * 3)
                _heard.Remove(gateway);
    }
}
