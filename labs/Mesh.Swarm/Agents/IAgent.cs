using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Agents;

/// <summary>A place for one agent. A message to an agent that does not live there, or no longer, changes nothing and gets null.</summary>
public interface IAgent
{
    /// <summary>Writes nothing.</summary>
    Task<Opinion?> AskAsync(Inquiry inquiry, CancellationToken cancellationToken);

    Task<Learned?> LearnAsync(Teaching teaching, CancellationToken cancellationToken);

    /// <summary>Takes a changed vote if it holds that lesson, whoever lives there.</summary>
    /// <returns>Whether it holds the lesson.</returns>
    Task<bool> ReviseAsync(Example example, CancellationToken cancellationToken);

    /// <param name="lessons">At most <see cref="Example.MostForgotten"/>.</param>
    Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken);

    /// <summary>What a child gets of this agent, before the mutation. Writes nothing.</summary>
    Task<Heritage?> BequeathAsync(AgentId agent, CancellationToken cancellationToken);

    /// <summary>The child takes the place, unless it or a later agent has been there.</summary>
    Task BearAsync(Birth birth, CancellationToken cancellationToken);

    /// <summary>Removes all but the agent's number.</summary>
    Task DieAsync(AgentId agent, CancellationToken cancellationToken);

    /// <summary>Writes nothing.</summary>
    Task<AgentProfile?> DescribeAsync(AgentId agent, CancellationToken cancellationToken);
}

/// <param name="Place">Its address. Places are used again, so the dead leave nothing behind that grows.</param>
/// <param name="Number">Counts the births of the swarm from 1.</param>
public readonly record struct AgentId(int Place, long Number)
{
    public override string ToString() => $"{Place}.{Number}";
}

/// <param name="Experts">At most <see cref="MostExperts"/>.</param>
/// <param name="WithResponse">Whether the response embedding is wanted; it is most of the work.</param>
public sealed record Inquiry(AgentId Agent, byte[] Embedding, IReadOnlyList<string> Experts, bool WithResponse)
{
    public const int MostExperts = 1024;
}

/// <param name="Fitness">See <see cref="Agents.Fitness.Mean"/>.</param>
/// <param name="Rewards">The preference for each expert: the reward that is expected, -1 to 1.</param>
/// <param name="Evidence">For each expert, on about how many lessons that rests.</param>
/// <param name="Known">About how many lessons it had on such questions.</param>
/// <param name="Response"><see cref="Genome.ResponseSize"/> signed bytes, if they were wanted.</param>
public sealed record Opinion(AgentId Agent, float Fitness, float[] Rewards, float[] Evidence, float Known, byte[]? Response);

public sealed record Teaching(AgentId Agent, Example Example, bool WithResponse);

/// <param name="Interactions">The lessons that it has learned since its birth.</param>
public sealed record AgentStatus(AgentId Agent, long Interactions, Fitness Fitness);

/// <param name="Generation">0 for a founder.</param>
/// <param name="Fitness">See <see cref="Agents.Fitness.Mean"/>.</param>
public sealed record AgentProfile(AgentId Agent, int Generation, long Interactions, float Fitness);

/// <param name="Revised">Descendants may hold an older vote: it was changed at some time, or the lesson has left the journal.</param>
public sealed record Learned(AgentStatus Status, bool Revised, byte[]? Response);

/// <summary>A lesson in an agent's journal.</summary>
/// <param name="Lesson">Its number in <see cref="Fitness.Lessons"/>.</param>
/// <param name="Foreseen">The reward that the agent expected before it learned the lesson.</param>
public sealed record JournalEntry(Example Example, long Lesson, float Foreseen, bool Revised)
{
    public double Reward() => Example.Weight * Fitness.Reward(Example.Reward, Foreseen);
}

/// <param name="Generation">0 for a founder.</param>
/// <param name="Journal">At most <see cref="Agent.MostLessons"/>.</param>
/// <param name="Horizon">Lessons from before this time have left the journal.</param>
public sealed record Heritage(Genome Genome, int Generation, Fitness Fitness, IReadOnlyList<JournalEntry> Journal, DateTimeOffset Horizon)
{
    public static Heritage OfFounder(Genome genome) => new(genome, 0, default, [], default);
}

public sealed record Birth(AgentId Child, Heritage Heritage);
