using Mesh.Platform.Catalog;

namespace Mesh.Features.Status;

/// <param name="Models">Those that chat come first, by size. Empty until a worker has reported its memory.</param>
public sealed record SuggestionList(IReadOnlyList<Suggestion> Models);
