using Mesh.Platform.Catalog;

namespace Mesh.Features.Status;

/// <param name="Models">The smallest first. Empty until a worker has reported its memory.</param>
public sealed record SuggestionList(IReadOnlyList<Suggestion> Models);
