namespace Mesh.Learning.Choices;

/// <param name="Beliefs">One for each expert that was asked about, in their order.</param>
/// <param name="Note">What the learner wants back with the lesson, as <see cref="Decision.Note"/>; at most 1,024 characters.</param>
public sealed record Advice(IReadOnlyList<Belief> Beliefs, string? Note = null);
