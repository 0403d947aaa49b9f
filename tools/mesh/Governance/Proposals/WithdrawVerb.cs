using System.CommandLine;
using Mesh.Governance.Acts;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Governance.Proposals;

/// <summary><c>mesh withdraw</c>: a proposer takes a proposal back.</summary>
internal static class WithdrawVerb
{
    public static Command Create(Terminal terminal)
    {
        var hash = new Argument<string>("hash") { Description = "Proposal hash or prefix." };
        var command = new Verb("withdraw", "Withdraw your open proposal.", "mesh withdraw 1f2e3d4c") { hash };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var owner = await keys.OwnerAsync(arguments, cancellationToken);
            using var named = owner is null ? keys.Load(arguments) : null;
            using var client = mesh.Open(arguments);
            var proposal = await SignedProposals.ReadAsync(client, await SignedProposals.ResolveAsync(client, arguments.GetValue(hash)!, cancellationToken), cancellationToken);
            terminal.Error.Write(ProposalView.Signed(proposal, terminal.Now));
            using var own = owner?.Is(proposal.Act.Proposer) == true ? owner.Key(proposal.Act.Proposer) : null;
            var key = named ?? own ?? throw new ToolException(ExitCode.Refused, $"Only {proposal.Act.Proposer} can withdraw it.");
            var act = SignedAct.Sign(new Withdrawal(proposal.Act.Mesh, proposal.Hash, key.Name), key);
            var answer = await client.PostNoteAsync($"governance/proposals/{proposal.Hash}/withdrawal", act.Note.ToString(), cancellationToken);
            terminal.Print(mesh.IsJson(arguments) ? answer.GetRawText() : $"{proposal.Hash} withdrawn");
            return ExitCode.Ok;
        });
        return command;
    }
}
