namespace Mesh.Memory.Vectors;

/// <summary>A model that turns questions into vectors.</summary>
/// <param name="Identity">It changes whenever the vectors would.</param>
/// <param name="EmbedAsync">Gives a vector for each text, or null if it cannot now.</param>
public sealed record VectorModel(string Identity, Func<IReadOnlyList<string>, CancellationToken, Task<IReadOnlyList<float[]>?>> EmbedAsync)
{
    /// <summary>True for an embedding model. A chat model's state follows the form of a sentence, and would refuse good rewordings.</summary>
    public bool MayRefuse { get; init; }
}

internal enum Distance
{
    Unknown,
    Near,
    Far,
}
