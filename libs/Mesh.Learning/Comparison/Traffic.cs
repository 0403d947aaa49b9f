using Mesh.Learning.Lessons;

namespace Mesh.Learning.Comparison;

/// <summary>Which thumbs people give. They keep the others to themselves.</summary>
public enum Thumbs
{
    Both,
    Down,
    Up,
}

/// <summary>What happens in a replay: first the old experts answer questions of the old domains, then as many again come with the new expert and the new domain.</summary>
/// <param name="NewExpert">One of the table's experts.</param>
public sealed record Traffic(string NewExpert)
{
    /// <summary>Answers that people judge in each half, 0 or more.</summary>
    public int Answers { get; init; } = 100;

    /// <summary>Share of the thumbs that are wrong, 0 to 1.</summary>
    public double Noise { get; init; }

    public Thumbs Thumbs { get; init; }

    /// <summary>
    /// On the questions of this domain the gates find the new expert as likely as the best old one, give or take 0.1 nats. So only feedback can tell them apart.
    /// Null leaves the scores as they were measured.
    /// </summary>
    public string? TiedDomain { get; init; }
}

/// <summary>A way to choose experts.</summary>
/// <param name="IsTrained">With the trained gate; otherwise with the evidence alone.</param>
/// <param name="Learner">Makes a learner that has had no lesson; null learns nothing.</param>
public sealed record Contender(string Name, bool IsTrained, LearningMethod Method = LearningMethod.Off, Func<ILearner>? Learner = null)
{
    /// <summary>Its questions come with the reader's hidden states, where the replay has them.</summary>
    public bool HasReader { get; init; }
}
