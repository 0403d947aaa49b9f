namespace Mesh.Features.Encoders;

/// <returns>A vector for each text, or null if the model cannot do it now. It throws only when it is cancelled.</returns>
public delegate Task<IReadOnlyList<float[]>?> Embed(IEnumerable<string> texts, CancellationToken cancellationToken);

/// <summary>An embedding model, as a search of documents uses it.</summary>
/// <param name="Identity">It changes whenever the vectors would.</param>
/// <param name="EmbedPassagesAsync">It takes only room that no request wants.</param>
public sealed record PassageEmbedder(string Name, string Identity, Embed EmbedQuestionsAsync, Embed EmbedPassagesAsync);
