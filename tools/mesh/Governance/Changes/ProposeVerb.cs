using System.CommandLine;
using Mesh.Governance;
using Mesh.Governance.Operations;
using Mesh.Tool.Governance.Proposals;
using Mesh.Tool.Governance.Status;

namespace Mesh.Tool.Governance.Changes;

/// <summary><c>mesh propose</c>: asks people for a change. Its kind is typed, and its tier follows from that.</summary>
internal static class ProposeVerb
{
    public static Command Create(Terminal terminal) =>
        new Verb("propose", "Propose a change for approvers to vote on.", "mesh propose ensemble --k 3 --reason 'three experts are enough'")
    {
        ProposeRouting.Ensemble(terminal), ProposeRouting.Gate(terminal), ProposeRouting.Evaluate(terminal), PhaseVerb.Propose(terminal), ProposeLearning.Learning(terminal),
        ProposeExperts.Quarantine(terminal), ProposeExperts.Release(terminal), ProposeExperts.Admit(terminal), ProposeExperts.Remove(terminal), ProposeExperts.Replicas(terminal),
        ProposeExperts.Examples(terminal), ProposeVoters.Create(terminal), ProposeModel.Create(terminal), ProposePolicy.Alone(terminal),
        ProposeCreation.Create(terminal), ProposeCreation.Remove(terminal),
        ProposeSecurity.Revoke(terminal), ProposeSecurity.Restore(terminal), ProposeSecurity.RateLimit(terminal),
        PromoteValueVerb.Create(terminal), ProposePolicy.Policy(terminal), ProposeNodes.Create(terminal),
        Lift(terminal), Suggest(terminal), Rollback(terminal),
    };

    private static Command Rollback(Terminal terminal)
    {
        var id = new Argument<string>("id") { Description = "Hash of the change's proposal, or its first 8 digits." };
        var command = new Verb("rollback", "Undo one change, and keep later ones.", "mesh propose rollback 1a2b3c4d --reason slow") { id };
        ProposalFlow.Attach(command, terminal, async context =>
        {
            var (client, token) = (context.Client, context.Cancellation);
            var hash = await SignedProposals.ResolveAsync(client, context.Arguments.GetValue(id)!, token);
            var operation = await client.GetAsync($"governance/proposals/{hash}/rollback", GovernanceJson.Default.Operation, token);
            return (operation as Rollback)?.Proposal == hash ? operation
                : throw ToolException.Unverified($"The mesh returned something other than the rollback of {hash}. Nothing was signed.");
        });
        return command;
    }

    private static Command Lift(Terminal terminal)
    {
        var domain = new Argument<Domain>("domain") { Description = "Read-only domain." };
        domain.AcceptOnlyFromAmong([.. Enum.GetNames<Domain>().Select(n => n.ToLowerInvariant()).Where(n => n != "none")]);
        var command = new Verb("lift", "Make a domain writable again after a rejection.", "mesh propose lift experts --reason 'the model was replaced'") { domain };
        ProposalFlow.Attach(command, terminal, arguments => new LiftDomain(arguments.GetValue(domain)));
        return command;
    }

    private static Command Suggest(Terminal terminal)
    {
        var text = new Argument<string>("text") { Description = "The suggestion." };
        var command = new Verb("suggest", "Send a suggestion to an approver.", "mesh propose suggest 'Answer in the asker'\\''s language.' --reason 'users ask for it'") { text };
        ProposalFlow.Attach(command, terminal, arguments => new SuggestText(arguments.GetValue(text)!));
        return command;
    }
}
