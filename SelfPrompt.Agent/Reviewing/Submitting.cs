using System.Security.Cryptography;
using System.Text;
using Mesh.Contracts.Labels;
using Mesh.Governance.Acts;
using Mesh.Governance.Operations;
using SelfPrompt.Agent.Client;
using SelfPrompt.Agent.Findings;
using SelfPrompt.Agent.Observing;
using SelfPrompt.Agent.Policy;
using SelfPrompt.Agent.Proposing;
using SelfPrompt.Agent.RunState;

namespace SelfPrompt.Agent.Reviewing;

/// <param name="Hash">The proposal's; null: it was not taken.</param>
public sealed record Submission(string? Hash, string? Refusal = null);

/// <summary>Hands proposals in, signed by the agent's member, which has no vote.</summary>
internal sealed class Submitting(MeshClient mesh, AgentKeys keys, Observer observer, TimeProvider time)
{
    private const int MostReason = 2000;
    private const long UndoSeconds = 86_400;
    private readonly SemaphoreSlim _turn = new(1, 1);

    /// <param name="finding">Which of the run's proposals; all that is signed follows from the run and this, so that handing in again after a crash is the same proposal.</param>
    /// <param name="label">Of what the operation says; people read it in the proposal.</param>
    public Task<Submission> SubmitAsync(RunInput run, string finding, Operation operation, Label label, string reason, ToolGate gate, CancellationToken cancellationToken) =>
        gate.CallAsync(ToolTable.SubmitProposal, new { run.Run, finding, operation }, label, 0, stop => SubmitAsync(run, finding, operation, label, reason, stop), cancellationToken);

    /// <summary>Undoes a trial without votes. Safe to repeat.</summary>
    public async Task<Submission> EndTrialAsync(string trial, string reason, ToolGate gate, CancellationToken cancellationToken)
    {
        var end = new EndTrial(trial);
        if ((await observer.OwnAsync(cancellationToken))
            .FirstOrDefault(p => p.Operation == end && (p.IsOpen || p.Status == "promoted")) is { } before)
            return new(before.Hash);
        // The deadline of the trial's own run may have passed days ago.
        var now = new RunInput(trial, null, time.GetUtcNow().ToUnixTimeSeconds(), 0, default, UndoSeconds);
        return await SubmitAsync(now, LoggedRun.Undo, end, Label.Derived, reason, gate, cancellationToken);
    }

    private async Task<Submission> SubmitAsync(RunInput run, string finding, Operation operation, Label label, string reason, CancellationToken cancellationToken)
    {
        var name = (await mesh.GetAsync("governance/configuration?machines=false", cancellationToken)).GetProperty("mesh").GetString()!;
        var nonce = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{run.Run}/{finding}")).AsSpan(0, 16));
        await _turn.WaitAsync(cancellationToken);
        try
        {
            using var key = keys.Load();
            var act = new Proposal(name, keys.Member, operation, Fence.Line(reason, MostReason), run.Created, run.Created + run.ReviewSeconds, nonce, label.IsTainted() ? label : null);
            var proposal = SignedAct.Sign(act with { Trial = run.Kind == TaskKind.Waiting }, key);
            var own = await observer.OwnAsync(cancellationToken);
            if (own.Any(p => p.Hash == proposal.Hash))
                return new(proposal.Hash);
            // Another run may have come to the same meanwhile: people are asked once.
            if (own.FirstOrDefault(p => p.IsOpen && Conflicts.Between(p.Operation, operation)) is { } same)
                return new(null, $"A change of the same thing is already proposed as {same.Hash}.");
            await mesh.PostNoteAsync("governance/proposals", proposal.Note.ToString(), cancellationToken);
            return new(proposal.Hash);
        }
        catch (MeshAnswerException refused) when (refused.IsFinal)
        {
            return new(null, refused.Message);
        }
        catch (ActRefusedException refused)
        {
            return new(null, refused.Message);
        }
        finally
        {
            _turn.Release();
        }
    }
}
