namespace Mesh.Serving.Grading;

/// <summary>A question for evaluation or training. <see cref="Grader"/> checks replies to it.</summary>
/// <param name="Domain">Its subject, or the expert that should answer. Empty: it has none.</param>
/// <param name="Accept">The right answers, in any case. Empty if its parts have them, or if it is not graded.</param>
/// <param name="Answer">A good reply to train on. Null: the first of <paramref name="Accept"/>.</param>
public sealed record LabelledQuestion(string Domain, string Question, string[] Accept, string? Answer = null)
{
    /// <summary>Each as it would be asked alone. A question without parts is its own only part.</summary>
    public LabelledQuestion[] Parts { get => field is [_, ..] ? field : [this]; init; } = [];
}
