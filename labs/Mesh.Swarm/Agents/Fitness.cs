namespace Mesh.Swarm.Agents;

/// <summary>A fading sum of rewards: <c>f = f * exp(-1/1000) + reward</c> with each lesson. A child starts with its parent's.</summary>
/// <param name="Lessons">The lessons that went into it.</param>
public readonly record struct Fitness(double Value, long Lessons)
{
    private const double Span = 1000;

    /// <summary>An agent's reward: the thumb, and a quarter of how much better than a guess of 0 it foresaw the thumb (the Brier score). So agents in one lesson differ.</summary>
    /// <param name="foreseen">-1 to 1.</param>
    public static double Reward(float thumb, float foreseen) => thumb + (thumb * thumb - (thumb - foreseen) * (thumb - foreseen)) / 4.0;

    public Fitness After(double reward) => new(Value * Math.Exp(-1 / Span) + reward, Lessons + 1);

    /// <summary>As if the reward of an earlier lesson, counted from 1, had been larger by <paramref name="change"/>.</summary>
    public Fitness Corrected(long lesson, double change) => this with { Value = Value + change * Math.Exp((lesson - Lessons) / Span) };

    /// <summary>The fitness per lesson, -1.75 to 1.25, and near 0 after few. Agents are compared by this, so that age alone does not count.</summary>
    public float Mean() => (float)(Value / (10 + Span * (1 - Math.Exp(-Lessons / Span))));
}
