using System.Globalization;
using System.Text.Json;
using Dapr.Workflow;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Proposing;
using SelfPrompt.Agent.Reviewing;
using SelfPrompt.Agent.RunState;
using SelfPrompt.Agent.Tasks;

namespace SelfPrompt.Agent.Runs.Steps;

public sealed record SubmitInput(RunInput Run, Finding Finding, Validation Validation, string Words, Spent Spent);

/// <summary>5. A finding that holds is handed in for people to decide.</summary>
internal sealed class SubmitActivity(StepServices steps, Submitting submitting, RunLog log) : WorkflowActivity<SubmitInput, StepResult<Submission>>
{
    public override Task<StepResult<Submission>> RunAsync(WorkflowActivityContext context, SubmitInput input) => steps.RunAsync(input.Run.Run, "review", input.Spent, async gate =>
    {
        var reason = $"{input.Finding.Text} {input.Validation.Reason}{(input.Words.Length > 0 ? $" In the model's words: “{Fence.Unquoted(input.Words)}”" : "")}";
        // What the operation needs beside itself is kept as long as the run goes on.
        if (input.Finding.Artifact is { } needed)
            await log.WriteAsync(input.Run.Run, "needs", "What the proposal needs beside itself.", needed, null, CancellationToken.None);
        var submitted = await submitting.SubmitAsync(input.Run, input.Finding.Id, input.Finding.Operation, input.Finding.Label, reason, gate, CancellationToken.None);
        return (submitted, submitted.Hash is { } hash ? $"Proposed as {hash}; the approvers decide." : $"The proposal was refused: {submitted.Refusal}", submitted.Hash);
    });
}

/// <param name="IsOver">Nothing more becomes of it.</param>
/// <param name="IsInForce">People said yes, and the mesh runs it; or it is a text that they took.</param>
/// <param name="IsUndone">Its canary or a halt took it back.</param>
public sealed record ProposalOutcome(string Status, string Reason, bool IsOver, bool IsInForce, bool IsUndone)
{
    /// <summary>A halt has ended the wait, not the proposal.</summary>
    internal bool IsHalted => Status == PolicyRefusedException.Halted;

    internal static ProposalOutcome Of(JsonElement proposal)
    {
        var own = Observer.Own(proposal);
        return new(own.Status, own.Outcome ?? "", !own.IsOpen, own is { IsOpen: false, Status: "promoted" or "approved" }, own.Status == "undone");
    }
}

public sealed record LookInput(string Run, string Proposal, bool EndsAtHalt = false);

/// <summary>6. Waits a while for what becomes of a proposal.</summary>
internal sealed class OutcomeActivity(MeshClient mesh, MeshWatch watch, RunProgress progress, TimeProvider time)
    : WorkflowActivity<LookInput, ProposalOutcome>
{
    /// <summary>Governance says why a change ended a moment after it did, then where that runs.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public override async Task<ProposalOutcome> RunAsync(WorkflowActivityContext context, LookInput input)
    {
        ProposalOutcome outcome = null!;
        long? ended = null;
        try
        {
            await watch.UntilAsync(async stop =>
            {
                progress.Touch(input.Run);
                var proposal = await mesh.GetAsync($"governance/proposals/{input.Proposal}?wake=false", stop);
                outcome = ProposalOutcome.Of(proposal);
                var lacksEffect = outcome.Status is "promoted" or "undone" && !proposal.TryGetProperty("effect", out _);
                return outcome.IsOver && (!lacksEffect || time.GetElapsedTime(ended ??= time.GetTimestamp()) >= Patience) ? outcome : null;
            }, input.EndsAtHalt);
            return outcome;
        }
        catch (PolicyRefusedException halted)
        {
            return new(halted.Code, halted.Message, IsOver: true, IsInForce: false, IsUndone: false);
        }
    }
}

public sealed record AcceptInput(string Run, Finding Finding, Spent Spent);

/// <summary>What is this agent's own to do once people said yes; a halt delays it, and nothing takes it away.</summary>
internal sealed class AcceptActivity(StepServices steps, TaskRegistry tasks) : WorkflowActivity<AcceptInput, bool>
{
    public override async Task<bool> RunAsync(WorkflowActivityContext context, AcceptInput input)
    {
        await tasks.Of(input.Finding.Kind).AcceptAsync(input.Finding, steps.Sandbox(steps.Gate(input.Run, input.Spent)), CancellationToken.None);
        return true;
    }
}

public sealed record MeasureInput(RunInput Run, Finding Finding, Estimate? Promised, string Observation, string Proposal, Spent Spent);

/// <summary>7. The same measure as was promised, of the mesh as it runs now.</summary>
internal sealed class MeasureActivity(StepServices steps, TaskRegistry tasks) : WorkflowActivity<MeasureInput, StepResult<Measurement>>
{
    public override Task<StepResult<Measurement>> RunAsync(WorkflowActivityContext context, MeasureInput input) => steps.RunAsync(input.Run.Run, "measure", input.Spent, async gate =>
    {
        var (task, seen) = (tasks.Of(input.Finding.Kind), await steps.SeenAsync(input.Observation, input.Finding));
        var gone = (input.Finding.Operation as QuarantineExpert)?.Expert.Value;
        var sandbox = steps.Sandbox(gate, seen.Scope is { Experts: { } experts } scope ? scope with { Experts = [.. experts.Where(e => e != gone)] } : seen.Scope);
        var effect = input.Promised is null ? null : await task.MeasureAsync(input.Finding, seen, sandbox, CancellationToken.None);
        var isKept = effect is null || input.Promised is null || effect.Keeps(input.Promised);
        var reason = input.Promised is null ? "The change is applied; it promised no measurable gain."
            : effect is null ? $"The change is applied; {input.Promised.Metric} cannot be compared, because a request cannot select the previous settings."
            : string.Create(CultureInfo.InvariantCulture, $"{effect.Metric}: promised {Gain(input.Promised)}, measured {Gain(effect)} {effect.Unit}; the promise is {(isKept ? "kept" : "not kept")}.");
        return (new Measurement(effect, isKept, reason), reason, (string?)null);

        static string Gain(Estimate e) => string.Create(CultureInfo.InvariantCulture, $"{e.Gain:0.###} ({e.Low:0.###} to {e.High:0.###})");
    });
}

public sealed record UndoInput(RunInput Run, Finding Finding, string Observation, string Reason, Spent Spent);

/// <summary>8. A promise that was not kept: the way back is proposed, and people decide that too.</summary>
internal sealed class ProposeUndoActivity(StepServices steps, Submitting submitting) : WorkflowActivity<UndoInput, StepResult<Submission>>
{
    public override Task<StepResult<Submission>> RunAsync(WorkflowActivityContext context, UndoInput input) => steps.RunAsync(input.Run.Run, "undo", input.Spent, async gate =>
    {
        var submitted = Reversal.Of(input.Finding.Operation, await steps.SeenAsync(input.Observation, input.Finding)) is { } back
            ? await submitting.SubmitAsync(input.Run, "undo", back, Label.Derived, $"It did not do what was promised. {input.Reason}", gate, CancellationToken.None)
            : new Submission(null, "No rollback can be proposed.");
        return (submitted, submitted.Hash is { } hash ? $"A rollback is proposed as {hash}." : submitted.Refusal!, submitted.Hash);
    });
}

/// <summary>The last entry of a run: what was promised, and what came of it.</summary>
internal sealed class EndRunActivity(StepServices steps, RunMeter meter) : WorkflowActivity<RunReport, RunReport>
{
    public override async Task<RunReport> RunAsync(WorkflowActivityContext context, RunReport input)
    {
        // A record is no act: it is written whatever the mesh's standing.
        var ended = await steps.RunAsync(input.Run, SelfStep.Last, input.Spent ?? new(), _ => Task.FromResult((input, $"{input.Outcome}: {input.Summary}", input.Proposal)));
        meter.OnEnd(input.Outcome);
        return ended.Value ?? throw new InvalidOperationException(ended.Stop);
    }
}
