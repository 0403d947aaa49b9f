namespace Mesh.Ensemble.Gating;

/// <summary>What the gate makes of one question.</summary>
public sealed class QuestionScores(IReadOnlyDictionary<string, double> scores)
{
    /// <summary>Null where no model read the question.</summary>
    public ReaderState? State { get; init; }

    /// <summary>The log-probability that it is the one to answer, in nats above the least that there is. An expert that the gate does not know has the least: 0.</summary>
    public double Of(string expert) => scores.GetValueOrDefault(expert);
}

/// <summary>The last hidden state of a model after a question, with length 1.</summary>
/// <param name="Reader">The expert that read it. States of different readers cannot be compared.</param>
public sealed record ReaderState(string Reader, ReadOnlyMemory<float> Values);
