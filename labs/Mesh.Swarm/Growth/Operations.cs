using Mesh.Swarm.Networks;
using static Mesh.Swarm.Networks.Genome;

namespace Mesh.Swarm.Growth;

/// <summary>Multiply-adds in the weight matrices of one agent, from the sizes of its layers. The first layer uses only the rows of the question's hashed words.</summary>
internal static class Operations
{
    private const int Middle = 2 * Narrow * Wide, Response = ResponseSize * Wide;

    /// <summary>One pass for the preferences, and one for the response embedding.</summary>
    public static double OfQuestion(double words, int experts) => 2 * Pass(words) + experts * Wide + Response;

    /// <summary>A pass to foresee the thumb, the gradient steps, a step of the response layer, and the response embedding. One expert has answered.</summary>
    public static double OfLesson(double words) => Pass(words) + Wide + (1 + Mind.Rehearsals) * Step(words) + Pass(words) + 2 * Response + Pass(words) + Response;

    /// <summary>Forward, backward through the middle layers, and the change of the weights.</summary>
    private static double Step(double words) => 2 * (Pass(words) + Wide) + Middle;

    private static double Pass(double words) => (words + 1) * Wide + Middle;
}
