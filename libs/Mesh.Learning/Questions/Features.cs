namespace Mesh.Learning.Questions;

/// <summary>What the regression sees of a question and one expert: <see cref="Count"/> numbers, each from -1 to 1.</summary>
public static class Features
{
    public const int Count = 32;

    /// <summary>The value of the first feature.</summary>
    public const float Constant = 0.5f;

    /// <summary>The first features are the constant and the question's form; those up to the last say what it is about.</summary>
    internal const int Plain = 6, Projected = Count - Plain - 1;

    /// <param name="prior">What the trained gate says of the expert for this question, in nats.</param>
    public static void Write(Question question, double prior, Span<float> features)
    {
        question.Shared.CopyTo(features);
        features[Count - 1] = OfPrior(prior);
    }

    /// <summary>The last feature, and the only one that differs between experts.</summary>
    internal static float OfPrior(double prior) => (float)Math.Tanh(prior / 4) / 2;

    internal static float[] Of(Question question)
    {
        var features = new float[Count - 1];
        ReadOnlySpan<float> plain = [Constant, question.Length - 0.5f, question.Foreign, Math.Min(1, 2 * question.Digits), question.Symbols, question.Tools ? 0.5f : 0];
        plain.CopyTo(features);
        var direction = question.Direction.Span;
        for (var i = 0; i < direction.Length; i++)
        {
            if (direction[i] == 0)
                continue;
            var signs = Mix((ulong)i + 1);
            for (var j = 0; j < Projected; j++)
                features[Plain + j] += (signs >> j & 1) == 0 ? direction[i] : -direction[i];
        }
        foreach (ref var feature in features.AsSpan(Plain))
            feature = Math.Clamp(feature / MathF.Sqrt(Projected), -1, 1);
        return features;
    }

    /// <summary>The last step of SplitMix64.</summary>
    internal static ulong Mix(ulong value)
    {
        value = (value ^ value >> 30) * 0xBF58476D1CE4E5B9;
        value = (value ^ value >> 27) * 0x94D049BB133111EB;
        return value ^ value >> 31;
    }
}
