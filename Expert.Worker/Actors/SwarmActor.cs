using System.Text.Json;
using Dapr.Actors;
using Dapr.Actors.Runtime;
using Mesh.Learning.Swarms;
using Mesh.Platform.Labs;

namespace Expert.Worker.Actors;

/// <summary>Dapr finds the method by name.</summary>
public interface ISwarmActor : IActor
{
    Task<byte[]> CallAsync(JsonElement call);
}

/// <summary>Passes calls to a unit of the swarm. The first activation loads the lab.</summary>
internal sealed class SwarmActor(ActorHost host, IServiceProvider services) : Actor(host), ISwarmActor
{
    private readonly ISwarmUnit _unit = Lab.Swarm.Create<ISwarmLab>().Host(services, host.ActorTypeInfo.ActorTypeName, host.Id.GetId());

    public Task<byte[]> CallAsync(JsonElement call) => _unit.CallAsync(call);

    protected override Task OnDeactivateAsync()
    {
        _unit.Dispose();
        return Task.CompletedTask;
    }
}
