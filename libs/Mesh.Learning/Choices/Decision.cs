using System.Text.Json.Serialization;
using Mesh.Learning.Questions;

namespace Mesh.Learning.Choices;

/// <summary>One expert's part in an answer.</summary>
/// <param name="Prior">See <see cref="Candidate.Prior"/>.</param>
/// <param name="Gate">The gate's score for the first token without the bonus, in nats; only differences between experts count.</param>
/// <param name="Bonus">What was drawn from <paramref name="Belief"/> and added to the score, in nats.</param>
/// <param name="Share">Its mean weight in the answer's tokens, 0 to 1.</param>
public sealed record Part(string Expert, float Prior, float Gate, Belief Belief, float Bonus, float Share);

/// <summary>How the experts were chosen for one answer: all that is needed to learn from feedback on it, and to judge another way of choosing by it.</summary>
/// <param name="Parts">At least one; every expert that had a score for the first token.</param>
/// <param name="Note">See <see cref="Advice.Note"/>.</param>
public sealed record Decision(LearningMethod Method, Question Question, IReadOnlyList<Part> Parts, string? Note = null)
{
    private const int Draws = 1024;

    /// <summary>The hash of the family that answered. Null in decisions of earlier releases, which belong to the default pool.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Pool { get; init; }

    /// <summary>The choice: the number of the part that led at the first token.</summary>
    public int Lead() => Best(i => Parts[i].Bonus);

    /// <summary>Who would have led without feedback.</summary>
    public int GateLead() => Best(_ => 0);

    /// <summary>How probable the choice was before the bonuses were drawn; above 0.</summary>
    public double Chance() => Math.Max(1.0 / Draws, ChanceUnder([.. Parts.Select(p => p.Belief)]));

    /// <summary>How probable the same choice is under other beliefs, one for each part. Counted in 1,024 draws with a fixed seed, so it is off by up to 0.03.</summary>
    public double ChanceUnder(IReadOnlyList<Belief> beliefs)
    {
        var (random, lead, hits) = (new Random(1), Lead(), 0);
        var draws = beliefs.All(b => b.Spread == 0) ? 1 : Draws;
        Func<int, float> bonus = i => beliefs[i].Draw(random);
        for (var draw = 0; draw < draws; draw++)
            hits += Best(bonus) == lead ? 1 : 0;
        return (double)hits / draws;
    }

    private int Best(Func<int, float> bonus)
    {
        var (best, most) = (0, float.NegativeInfinity);
        for (var i = 0; i < Parts.Count; i++)
            if (Parts[i].Gate + bonus(i) is var score && score > most)
                (best, most) = (i, score);
        return best;
    }
}
