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
        ["Who repairs the lift?", "Which mechanic services the lift?", "Who may ride in the lift?"],
        ["What does a nurse earn?", "How high is a nurse's salary?", "What does a nurse wear at work?"],
        ["How many people live in Tarvik?", "What is Tarvik's population?", "How do people get to Tarvik?"],
        ["What does the parrot eat?", "Which food should I give the parrot?", "What words does the parrot know?"],
        ["When was Helena born?", "What is Helena's birthday?", "When was Helena last in the office?"],
        ["What is the jacket made of?", "Which material does the jacket have?", "What is the brand of the jacket?"],
        ["How do I cancel my subscription?", "What must I do to end the subscription?", "How do I share my subscription with friends?"],
        ["What is Oskar's profession?", "What does Oskar do for a living?", "What is Oskar's favourite film?"],
        ["Where can guests leave their cars?", "Is there parking for guests?", "Where can guests have their breakfast?"],
        ["Who won the chess cup?", "Which player became champion in the chess cup?", "What are the rules of the chess cup?"],
        ["Why is the pool shut?", "What caused the closure of the pool?", "Why is the water in the pool green?"],
        ["How long does the drone's battery last?", "What flight time has the drone on one charge?", "How good is the drone's camera?"],
    ];

    /// <param name="vectors">Of each row of <see cref="Probes"/>.</param>
    public static Calibration Of(IReadOnlyList<IReadOnlyList<float[]>> vectors)
    {
        var (same, other) = (Sorted(1), Sorted(2));
        var ordered = same.Sum(one => other.Count(value => one > value)) / (double)(same.Length * other.Length);
        return new(ordered >= MinOrdered, Near: Math.Max(other[^1], same[same.Length / 4]), Far: Math.Min(same[0], other[other.Length / 2]));

        float[] Sorted(int column) => [.. vectors.Select(row => Similarity(row[0], row[column])).Order()];
    }

    public Distance Between(float[] one, float[] other) => Similarity(one, other) is var value && value > Near ? Distance.Near : value < Far ? Distance.Far : Distance.Unknown;

    private static float Similarity(float[] one, float[] other) => one.Length > 0 && one.Length == other.Length ? TensorPrimitives.CosineSimilarity(one, other) : float.NaN;
}
