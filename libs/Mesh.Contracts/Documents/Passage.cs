using System.Text.Json;

namespace Mesh.Contracts.Documents;

/// <summary>What a search finds: a few paragraphs or rows of one <see cref="Section"/>.</summary>
public sealed record Passage(string Text, int Page, string Heading);

/// <summary>A passage that a search has found in a collection.</summary>
/// <param name="Attributes">Of its file, as an object.</param>
/// <param name="Score">From 0 to 1.</param>
public sealed record FoundPassage(string Collection, string FileId, string FileName, JsonElement Attributes, Passage Passage, double Score);
