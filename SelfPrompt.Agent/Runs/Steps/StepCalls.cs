using Dapr.Workflow;
using SelfPrompt.Agent.RunState;

namespace SelfPrompt.Agent.Runs.Steps;

/// <summary>What the workflows of parents and children share.</summary>
internal static class StepCalls
{
    public const int LooksPerHistory = 100;
    private const string Prefix = "selfprompt-";

    /// <summary>A step may wait for a lease, a store or a router that restarts. A run is not given up for that.</summary>
    public static readonly WorkflowTaskOptions Retry = new(new WorkflowRetryPolicy(
        maxNumberOfAttempts: 200, firstRetryInterval: TimeSpan.FromSeconds(1), backoffCoefficient: 1.5,
        maxRetryInterval: TimeSpan.FromSeconds(15)));

    public static string InstanceOf(string run) => Prefix + run;

    public static string RunOf(string instance) => instance[Prefix.Length..];

    public static Task<StepResult<T>> StepAsync<T>(this WorkflowContext context, string activity, object input) =>
        context.CallActivityAsync<StepResult<T>>(activity, input, Retry);

    public static RunReport Stopped<T>(RunReport report, StepResult<T> step) =>
        report with { Outcome = RunOutcome.Stopped, Summary = step.Stop!, Spent = step.Spent, Told = step.Told };
}
