using Mesh.Swarm.Agents;

namespace Mesh.Swarm.Brokers;

/// <summary>Knows the living agents and decides births and deaths. Its callers carry them out, so any caller can finish what another began.</summary>
public interface IBroker
{
    /// <summary>Living agents, at random. Writes nothing.</summary>
    Task<IReadOnlyList<AgentId>> SampleAsync(Sample sample, CancellationToken cancellationToken);

    /// <summary>Takes note of lessons and of finished work, and decides what follows from them. The first report calls for the founders.</summary>
    Task<Census> ReportAsync(Report report, CancellationToken cancellationToken);

    /// <summary>Writes nothing.</summary>
    Task<Census> CountAsync(CancellationToken cancellationToken);
}

/// <param name="Count">1 to <see cref="Most"/>; fewer come back if fewer live.</param>
public sealed record Sample(int Count, ulong Seed)
{
    public const int Most = 256;
}

/// <summary>Each list has at most <see cref="SwarmOptions.MostAsked"/> entries.</summary>
public sealed record Report(IReadOnlyList<AgentStatus> Learned, IReadOnlyList<AgentId> Born, IReadOnlyList<AgentId> Buried)
{
    public static Report Nothing { get; } = new([], [], []);
}

/// <summary>A birth that is decided and not yet reported as done.</summary>
/// <param name="Parent">Null for a founder.</param>
public sealed record Division(AgentId? Parent, AgentId Child);

/// <param name="Living">Agents that can be asked.</param>
/// <param name="Places">Places 0 to this - 1 have been used.</param>
/// <param name="Births">Decided so far, founders included.</param>
/// <param name="Divisions">Decided so far; each has one child.</param>
/// <param name="Displaced">Agents that gave their place to a child.</param>
/// <param name="Disused">Agents that died of disuse.</param>
/// <param name="Generation">The highest so far; founders are 0.</param>
/// <param name="Unborn">Births for the caller to carry out.</param>
/// <param name="Unburied">Deaths for the caller to carry out.</param>
public sealed record Census(
    int Living, int Places, long Births, long Divisions, long Displaced, long Disused, int Generation, IReadOnlyList<Division> Unborn, IReadOnlyList<AgentId> Unburied);
