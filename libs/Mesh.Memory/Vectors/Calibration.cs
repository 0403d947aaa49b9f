using System.Numerics.Tensors;

namespace Mesh.Memory.Vectors;

/// <summary>What a model's similarities mean. Each model has its own scale, and some know nothing, so each is tried on the same few questions.</summary>
internal sealed record Calibration(bool IsUseful, float Near, float Far)
{
    /// <summary>The share of pairs in which a rewording must be nearer than another question.</summary>
    private const double MinOrdered = 0.8;

    /// <summary>A question, a rewording, and another question about the same thing. The last shares no fewer words, so a model that only counts words fails.</summary>
    public static string[][] Probes { get; } =
    [
        ["Who repairs the lift?", "Which mechanic services the lift?", "Which music plays in the lift?"],
        ["What does a nurse earn?", "How high is a nurse's salary?", "What shoes are good for a nurse?"],
        ["How many people live in Tarvik?", "What is Tarvik's population?", "What grows in Tarvik?"],
        ["What does the parrot eat?", "Which food should I give the parrot?", "Which words should I teach the parrot?"],
        ["When was Helena born?", "What is Helena's birthday?", "What was Helena's hobby?"],
        ["What is the jacket made of?", "Which material does the jacket have?", "Which shop has the jacket?"],
        ["How do I cancel my subscription?", "What must I do to end the subscription?", "Which films come with my subscription?"],
        ["What is Oskar's profession?", "What does Oskar do for a living?", "What is Oskar having for lunch?"],
        ["Where can guests leave their cars?", "Is there parking for guests?", "Is there breakfast for guests?"],
        ["Who won the chess cup?", "Which player became champion in the chess cup?", "What are the rules of the chess cup?"],
        ["Why is the pool shut?", "What caused the closure of the pool?", "What is the shape of the pool?"],
        ["How long does the drone's battery last?", "What flight time has the drone on one charge?", "Which camera does the drone carry?"],
    ];

    /// <param name="vectors">Of each row of <see cref="Probes"/>.</param>
    public static Calibration Of(IReadOnlyList<IReadOnlyList<float[]>> vectors)
    {
        var (same, other) = (Sorted(1), Sorted(2));
        var ordered = same.Sum(one => other.Count(value => one > value)) / (double)(same.Length * other.Length);
        return new(ordered >= MinOrdered, Near: other[other.Length * 3 / 4], Far: Math.Min(same[0], other[other.Length / 2]));

        float[] Sorted(int column) => [.. vectors.Select(row => Similarity(row[0], row[column])).Order()];
    }

    public Distance Between(float[] one, float[] other) => Similarity(one, other) is var value && value > Near ? Distance.Near : value < Far ? Distance.Far : Distance.Unknown;

    private static float Similarity(float[] one, float[] other) => one.Length > 0 && one.Length == other.Length ? TensorPrimitives.CosineSimilarity(one, other) : float.NaN;
}
