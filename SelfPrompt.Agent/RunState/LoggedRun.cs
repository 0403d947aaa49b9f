using Mesh.Governance.Acts;

namespace SelfPrompt.Agent.RunState;

/// <summary>A run's entries in the ledger.</summary>
/// <param name="Steps">Oldest first; at least one.</param>
internal sealed record LoggedRun(IReadOnlyList<SelfStep> Steps)
{
    public const string First = "begin", Review = "review", Undo = "undo";

    /// <summary>With a number, the step in which a parent says what its child has proposed.</summary>
    public const string ChildStep = "task-";

    /// <summary>A child's first summary is this, its parent's id and a full stop. Unlike an artifact, it is kept for ever.</summary>
    public const string ChildOf = "waiting: a task of the run ";

    public string Id => Steps[0].Run;

    public bool IsOver => Find(SelfStep.Last) is not null;

    public string? Outcome => Find(SelfStep.Last)?.Summary.Split(':')[0];

    public string? Parent => Steps[0].Summary.StartsWith(ChildOf, StringComparison.Ordinal) ? Steps[0].Summary[ChildOf.Length..^1] : null;

    public bool HasStartedChildren => Find(ChildStep + 1) is not null;

    public SelfStep? Find(string step) => Steps.FirstOrDefault(one => one.Step == step);

    public static LoggedRun[] AllOf(IEnumerable<LoggedStep> steps) =>
        [.. steps.GroupBy(step => step.Act.Run).Select(run => new LoggedRun([.. run.OrderBy(step => step.Index).Select(step => step.Act)]))];
}
