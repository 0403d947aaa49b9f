using Dapr.Actors.Runtime;
using Mesh.Swarm.Remote;

namespace Mesh.Swarm.Dapr.Hosted;

/// <summary>The actor types of the swarm. Nothing of them is in memory until a router calls one.</summary>
public static class SwarmActors
{
    /// <summary>
    /// The types get no options of their own: daprd 1.16 would call them invalid and take its defaults, such as a minute to drain an actor that moves.
    /// So an actor stays as long as an expert's, and its unit frees its memory itself (<see cref="HostedUnit.IdleTimeout"/>).
    /// </summary>
    public static void RegisterSwarm(this ActorRuntimeOptions options)
    {
        foreach (var kind in Enum.GetValues<UnitKind>())
            options.Actors.RegisterActor<UnitActor>(UnitActors.TypeOf(kind));
    }
}
