using Mesh.Swarm.Networks;

namespace Mesh.Swarm.Growth;

/// <summary>What a swarm of one size costs.</summary>
/// <param name="Lesson">Without a division.</param>
/// <param name="Report">The broker's part of a lesson.</param>
/// <param name="Division">In a full swarm, so an agent dies for the child.</param>
/// <param name="Restart">The broker's first call after its host was killed.</param>
/// <param name="QuestionOperations">Multiply-adds of all agents that are asked.</param>
/// <param name="AgentBytes">What one agent has in the store: the mean of those that were needed.</param>
/// <param name="ShardBytes">What all shards have in the store.</param>
public sealed record SwarmCosts(
    int Agents, Cost Question, Cost Lesson, Cost Report, Cost Division, Cost ChangedVote, Cost Forgetting, Cost Restart,
    double QuestionOperations, double LessonOperations, double AgentBytes, long BrokerBytes, long ShardBytes)
{
    /// <summary>The memory that a host has for agents.</summary>
    public const double HostBytes = 4e9;

    /// <summary>The least that an agent keeps in memory: its genome, and the trained copy of it.</summary>
    public const int ResidentBytes = 2 * (Genome.Parameters + Mesh.Learning.Questions.Question.Size) * sizeof(float);

    public double StoredBytes => Agents * AgentBytes + BrokerBytes + ShardBytes;

    /// <summary>Hosts that keep all agents in memory.</summary>
    public int Hosts => (int)Math.Ceiling((double)Agents * ResidentBytes / HostBytes);
}
