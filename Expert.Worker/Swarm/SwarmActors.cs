using Dapr.Actors.Runtime;
using Mesh.Swarm.Remote;

namespace Expert.Worker.Swarm;

/// <summary>The actor types of the swarm. Nothing of them is in memory until a router calls one.</summary>
internal static class SwarmActors
{
    /// <summary>A unit that nobody calls for so long leaves memory. The next call loads it again.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromHours(1);

    /// <summary>Call it when the options for all actors are set: the sidecar takes none of them for a type that has its own.</summary>
    public static void RegisterSwarm(this ActorRuntimeOptions options)
    {
        foreach (var kind in Enum.GetValues<UnitKind>())
            options.Actors.RegisterActor<UnitActor>(UnitActors.TypeOf(kind), new ActorRuntimeOptions
            {
                ActorIdleTimeout = IdleTimeout,
                DrainOngoingCallTimeout = options.DrainOngoingCallTimeout,
                DrainRebalancedActors = options.DrainRebalancedActors,
            });
    }
}
