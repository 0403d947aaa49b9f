using Mesh.Serving.Answers;

namespace Mesh.Serving.Running;

/// <summary>What follows the first part of an answer.</summary>
/// <param name="Whole">The request as it came, with those who observe all its parts.</param>
/// <param name="Questions">Of all parts, the first one included; two or more.</param>
/// <param name="Route">Is given the answers to the parts so far. It plans the next part and hands the plan on, and holds that part's model meanwhile.</param>
internal sealed record LaterParts(AnswerPlan Whole, IReadOnlyList<string> Questions, Func<IReadOnlyList<string>, Func<AnswerPlan, Task>, CancellationToken, Task> Route)
{
    /// <summary>Tokens that are kept back for each part that is still to come, so that one long-winded expert does not use up the answer.</summary>
    public const int Reserve = 64;

    /// <summary>Most tokens of a part, 1 or more.</summary>
    /// <param name="left">Of the answer's limit, 1 or more.</param>
    public int Budget(int part, int left) => left - (Questions.Count - part - 1) * Math.Min(Reserve, left / (Questions.Count - part));
}
