namespace Mesh.Evaluation;

/// <summary>An evaluation cannot go on. The message tells people why.</summary>
/// <param name="cause">The failed request that ended it.</param>
public sealed class EvaluationException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>An argument or an input file is wrong.</summary>
    public bool IsUsage { get; private init; }

    public static EvaluationException Usage(string message) => new(message) { IsUsage = true };
}
