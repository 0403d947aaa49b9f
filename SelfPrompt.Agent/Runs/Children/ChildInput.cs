using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Tasks.Waits;

namespace SelfPrompt.Agent.Runs.Children;

/// <summary>A child run: one remedy, on machines that no other open child has.</summary>
/// <param name="Run">With the child's own id.</param>
public sealed record ChildInput(RunInput Run, Remedy Remedy)
{
    /// <summary>Set where it carries on the trial of a child that was stopped.</summary>
    public ResumedTrial? Resumed { get; init; }
}

/// <param name="Times">How often this trial was resumed, from 1.</param>
public sealed record ResumedTrial(Trial Trial, string Proposal, int Times);
