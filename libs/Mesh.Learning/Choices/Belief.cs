using Mesh.Statistics;

namespace Mesh.Learning.Choices;

/// <summary>An expert that could answer a question.</summary>
/// <param name="Prior">What the trained gate says of it before anybody is asked, in nats; 0 without one.</param>
public readonly record struct Candidate(string Expert, float Prior = 0);

/// <summary>What feedback says of an expert for one question, as a normal distribution of a bonus at the gate, in nats. The default is neutral.</summary>
/// <param name="Spread">The standard deviation, 0 or more: an expert of which little is known comes forward now and then.</param>
public readonly record struct Belief(float Mean, float Spread)
{
    /// <summary>No bonus is larger than this, either way: feedback cannot make the gate take an expert that makes no sense of the text.</summary>
    public const float MostNats = 4;

    /// <summary>The bonus without exploration.</summary>
    public float Expected() => Bounded(Mean);

    /// <summary>Thompson sampling: one bonus, for one answer.</summary>
    public float Draw(Random random) => Spread == 0 ? Expected() : Bounded(Mean + Spread * (float)random.NextNormal());

    private static float Bounded(float nats) => float.IsNaN(nats) ? 0 : Math.Clamp(nats, -MostNats, MostNats);
}
