using Mesh.Swarm.Agents;
using Mesh.Swarm.Brokers;
using Mesh.Swarm.Memories;

namespace Mesh.Swarm.Units;

/// <summary>
/// Where the units of a swarm are. A host lets one call at a time into a unit. No unit calls another, and every call may be repeated.
/// Each call has one message and one reply, which <see cref="SwarmJson"/> can carry.
/// </summary>
public interface ISwarmUnits
{
    IBroker Broker { get; }

    /// <param name="place">0 to <see cref="SwarmOptions.MaxLearners"/> - 1.</param>
    IAgent Agent(int place);

    /// <param name="number">0 to <see cref="SwarmOptions.Shards"/> - 1.</param>
    IShard Shard(int number);
}
