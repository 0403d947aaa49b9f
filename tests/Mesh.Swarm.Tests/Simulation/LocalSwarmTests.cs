using Mesh.Swarm.Simulation;
using Mesh.Swarm.Units;
using Mesh.Testing.Swarm;

namespace Mesh.Swarm.Tests.Simulation;

public sealed class LocalSwarmTests : SwarmContract
{
    private readonly LocalHosts _hosts = new(1);

    protected override Task<ISwarmUnits> StartAsync() => Task.FromResult<ISwarmUnits>(new LocalSwarm(Options, _hosts));

    protected override Task RestartAsync()
    {
        _hosts.Kill(0);
        return Task.CompletedTask;
    }
}
