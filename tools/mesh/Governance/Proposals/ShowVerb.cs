using System.CommandLine;
using Mesh.Tool.Client;
using Mesh.Tool.Corrections;

namespace Mesh.Tool.Governance.Proposals;

/// <summary><c>mesh show</c>: a proposal, or its way to its end.</summary>
internal static class ShowVerb
{
    public static Command Create(Terminal terminal)
    {
        var hash = new Argument<string>("hash") { Description = "Proposal hash or prefix." };
        var wait = new Option<bool>("--wait") { Description = "Wait for the outcome." };
        var command = new Verb("show", "Show what a proposal changes, and its votes, checks, canary and outcome.", "mesh show 1f2e3d4c --wait") { hash, wait };
        var waiting = new WaitOptions(command);
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var whole = await SignedProposals.ResolveAsync(client, arguments.GetValue(hash)!, cancellationToken);
            if (arguments.GetValue(wait))
                return await new ProposalWatch(terminal, client, mesh.IsJson(arguments)).FollowAsync(whole, waiting.Timeout(arguments), cancellationToken);
            var raw = await client.GetAsync($"governance/proposals/{whole}", cancellationToken);
            var proposal = client.Read(raw, AnswerJson.Default.ProposalAnswer);
            if (mesh.IsJson(arguments))
                terminal.Print(raw.GetRawText());
            else
            {
                terminal.Out.Write(ProposalView.Standing(proposal, terminal.Now, await RouterPools.DescribeAsync(client, proposal.Pool, cancellationToken)));
                if (await Grantees.DescribeAsync(client, proposal, cancellationToken) is { } grant)
                    terminal.Print(Plain.Of(grant));
                await MemoryView.ShowOffersAsync(terminal.Out, client, proposal.Memories(), cancellationToken);
            }
            return ExitCode.Ok;
        });
        return command;
    }
}
