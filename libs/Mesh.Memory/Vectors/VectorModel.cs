namespace Mesh.Memory.Vectors;

/// <summary>An embedding model.</summary>
/// <param name="Identity">It changes whenever the vectors would.</param>
/// <param name="EmbedAsync">Gives a vector for each text, or null if it cannot now. It throws only when it is cancelled.</param>
public sealed record VectorModel(string Identity, Func<IReadOnlyList<string>, CancellationToken, Task<IReadOnlyList<float[]>?>> EmbedAsync);
