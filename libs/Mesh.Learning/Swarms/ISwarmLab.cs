using System.Text.Json;
using Mesh.Learning.Comparison;
using Mesh.Learning.Lessons;

namespace Mesh.Learning.Swarms;

/// <summary>The experiment behind the methods <c>Memories</c>, <c>Swarm</c> and <c>SwarmMemories</c>. A lab implements it.</summary>
public interface ISwarmLab
{
    /// <summary>The section of its settings.</summary>
    const string Section = "Mesh:Swarm";

    /// <summary>For a replay: each of its methods, with default settings and all units in this process.</summary>
    IReadOnlyList<Contender> Contenders { get; }

    /// <summary>For a router. It checks the settings, and calls nobody yet.</summary>
    /// <param name="member">Whose swarm it is.</param>
    /// <param name="adviceTimeout">How long an answer waits for advice.</param>
    /// <exception cref="Microsoft.Extensions.Options.OptionsValidationException">A setting is wrong.</exception>
    ISwarm Open(IServiceProvider services, string member, TimeSpan adviceTimeout);

    /// <summary>For a worker, when an actor of one of the <see cref="ISwarmUnit.ActorTypes"/> is activated.</summary>
    ISwarmUnit Host(IServiceProvider services, string actorType, string actorId);
}

/// <summary>A member's swarm, as its router sees it.</summary>
public interface ISwarm
{
    ILearner LearnerOf(LearningMethod method);

    /// <summary>It only reads, so it starts no swarm.</summary>
    /// <exception cref="Contracts.Requests.ApiException">The swarm does not answer.</exception>
    Task<SwarmStatus> ReadStatusAsync(CancellationToken cancellationToken);
}

/// <summary>The broker, an agent's place or a shard, in the worker that hosts it.</summary>
public interface ISwarmUnit : IDisposable
{
    /// <summary>Dapr reads a worker's actor types only at its start, and a vote can turn the swarm on later. So every worker has these.</summary>
    static IReadOnlyList<string> ActorTypes { get; } = ["SwarmBroker", "SwarmAgent", "SwarmShard"];

    /// <summary>Only the lab knows what is in a call and in its reply.</summary>
    Task<byte[]> CallAsync(JsonElement call);
}
