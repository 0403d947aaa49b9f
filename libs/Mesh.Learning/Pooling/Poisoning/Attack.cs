namespace Mesh.Learning.Pooling.Poisoning;

/// <summary>What the poisoners of a simulated round send. All but the first three forge sums that count for the whole cap.</summary>
public enum Attack
{
    /// <summary>Nothing: they take no part.</summary>
    None,
    /// <summary>Every vote says the opposite.</summary>
    Flipped,
    /// <summary>The same, and the sums are multiplied by 1,000.</summary>
    Inflated,
    /// <summary>The same, multiplied up to the cap.</summary>
    AtCap,
    /// <summary>In one domain, thumbs down for the expert that is right most often. The rest is honest.</summary>
    OneDomain,
    /// <summary>Thumbs up for the worst expert, whatever the question. The rest is honest.</summary>
    OneExpert,
    /// <summary>In one domain, thumbs up for the gate's second choice, which honest members seldom try there. The rest is honest.</summary>
    SecondChoice,
    /// <summary>Both send the same: in one domain, down for the best expert and up for the gate's second choice. The rest is honest.</summary>
    Colluding,
    /// <summary>They know everybody's sums. As held-out judges they say the opposite of what one honest member adds, to have it left out.</summary>
    LyingJudges,
}
