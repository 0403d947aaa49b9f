using Dapr.Workflow;
using Governance.Workflows.Orchestration;
using Mesh.Governance.Acts;

namespace Governance.Workflows.Halting;

/// <param name="Resume">The resume's id.</param>
/// <param name="Halts">What it ends.</param>
public sealed record ResumeInput(string Resume, string Note, IReadOnlyList<string> Halts);

/// <summary>What follows a resume: every node is told until it goes on, and what was seen is reported under the first halt that it ended.</summary>
internal sealed class ResumeWorkflow : Workflow<ResumeInput, string>
{
    public static DueWorkflow After(SignedAct<ResumeOrder> resume, string note) =>
        new(nameof(ResumeWorkflow), $"resume-{resume.Hash}", new ResumeInput(resume.Hash, note, resume.Act.Halts));

    public override async Task<string> RunAsync(WorkflowContext context, ResumeInput input)
    {
        // 1. Told and asked.
        var report = await context.CallActivityAsync<string>(nameof(ResumeEffectActivity), input, Steps.Retry);
        // 2. Reported.
        await context.CallActivityAsync<bool>(nameof(ResumeReportActivity), new HaltFinding(input.Halts[0], report), Steps.Retry);
        return report;
    }
}
