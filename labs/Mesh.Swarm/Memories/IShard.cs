using Mesh.Contracts.Labels;
using Mesh.Swarm.Agents;
using Mesh.Swarm.Networks;
using Mesh.Swarm.Units;

namespace Mesh.Swarm.Memories;

/// <summary>A part of the memories.</summary>
public interface IShard
{
    /// <summary>At most <see cref="Shard.Compared"/>, the most similar first. Writes nothing.</summary>
    Task<IReadOnlyList<Neighbour>> RecallAsync(Cue cue, CancellationToken cancellationToken);

    /// <summary>Keeps a memory, or its changed vote, and collects old ones.</summary>
    Task KeepAsync(Memory memory, CancellationToken cancellationToken);

    /// <param name="lessons">At most <see cref="Example.MostForgotten"/>.</param>
    Task ForgetAsync(IReadOnlyList<Guid> lessons, CancellationToken cancellationToken);

    Task<int> CountAsync(CancellationToken cancellationToken);
}

/// <summary>One lesson, and what the fittest agent that took part made of it.</summary>
/// <param name="Agent">Null if no agent took part.</param>
/// <param name="Fitness">That agent's <see cref="Agents.Fitness.Mean"/>, or 0.</param>
/// <param name="Response">That agent's response embedding: <see cref="Genome.ResponseSize"/> signed bytes.</param>
/// <param name="Text">At most <see cref="MostCharacters"/>. A shard drops it without <see cref="SwarmOptions.KeepsTexts"/>.</param>
public sealed record Memory(Example Example, AgentId? Agent = null, float Fitness = 0, byte[]? Response = null, string? Text = null)
{
    public const int MostCharacters = 2000;

    internal Memory Checked()
    {
        Example.Checked();
        return Fitness is >= -2 and <= 2 && Response is null or { Length: Genome.ResponseSize } && Text is null or { Length: <= MostCharacters }
            ? this
            : throw new ArgumentException($"A memory needs a fitness from -2 to 2, a response of {Genome.ResponseSize} numbers and a text of at most {MostCharacters} characters.");
    }
}

/// <summary>What to look for, and which of the larger parts of a memory are wanted.</summary>
public sealed record Cue(byte[] Embedding, bool WithResponses = false, bool WithTexts = false);

/// <summary>A memory without its question.</summary>
/// <param name="Similarity">The cosine between its question and the cue, above 0.</param>
public sealed record Neighbour(
    Guid Id, DateTimeOffset At, float Similarity, float Reward, float Weight, IReadOnlyList<Credit> Credits,
    AgentId? Agent, float Fitness, byte[]? Response, MemoryText? Text);

/// <summary>The text of a memory. It comes from another conversation, so it is external whatever a message says.</summary>
public sealed record MemoryText(string Value)
{
    public Label Label => Label.External;
}
