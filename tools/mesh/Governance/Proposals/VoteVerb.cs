using System.CommandLine;
using System.Text.Json;
using Mesh.Governance;
using Mesh.Governance.Acts;
using Mesh.Governance.Checks;
using Mesh.Governance.Operations;
using Mesh.Governance.Tiers;
using Mesh.Hosting.Keys;
using Mesh.Tool.Client;
using Mesh.Tool.Corrections;
using Mesh.Tool.Keys;
using Spectre.Console;

namespace Mesh.Tool.Governance.Proposals;

/// <summary><c>mesh approve</c> and <c>mesh reject</c>: a vote over what was read from the ledger, shown, and hashed here.</summary>
internal static class VoteVerb
{
    private const string TooLate = "It is already approved. To revert it, propose the opposite.";

    public static Command Approve(Terminal terminal)
    {
        var hashes = new Argument<string[]>("hash") { Description = "Proposal hashes or prefixes.", Arity = ArgumentArity.OneOrMore };
        var reason = new Option<string?>("--reason") { Description = "Reason for the vote." };
        var command = new Verb("approve", "Review and approve proposals.", "mesh approve 1f2e3d4c --reason 'tried it'") { hashes, reason };
        return Votes(command, terminal, VoteChoice.Approve, arguments => arguments.GetValue(hashes)!, arguments => arguments.GetValue(reason));
    }

    public static Command Reject(Terminal terminal)
    {
        var hash = new Argument<string>("hash") { Description = "Proposal hash or prefix." };
        var reason = new Option<string>("--reason") { Description = "Reason for the vote.", Required = true };
        var command = new Verb("reject", "Reject a proposal. Rejecting a major one makes its domain read-only.", "mesh reject 1f2e3d4c --reason 'it was slower last time'")
        { hash, reason };
        return Votes(command, terminal, VoteChoice.Reject, arguments => [arguments.GetValue(hash)!], arguments => arguments.GetValue(reason));
    }

    private static Command Votes(Verb command, Terminal terminal, VoteChoice choice, Func<ParseResult, string[]> hashes, Func<ParseResult, string?> reason)
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        command.Options.Add(yes);
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var owner = await keys.OwnerAsync(arguments, cancellationToken);
            using var key = owner is null ? keys.Load(arguments) : null;
            using var client = mesh.Open(arguments);
            var answers = new List<JsonElement>();
            foreach (var text in hashes(arguments))
            {
                var proposal = await SignedProposals.ReadAsync(client, await SignedProposals.ResolveAsync(client, text, cancellationToken), cancellationToken);
                await ShowAsync(terminal, client, proposal, cancellationToken);
                var question = $"{choice} it as {key?.Name ?? "the owner"}?";
                if (mesh.IsInteractive(arguments) && !arguments.GetValue(yes) && !await terminal.ConfirmAsync(question, cancellationToken))
                    throw new ToolException(ExitCode.Refused, "Nothing was signed.");
                var vote = new Vote(proposal.Act.Mesh, proposal.Hash, choice, proposal.Act.Deadline, key?.Name ?? "", reason(arguments));
                var (answer, counted) = key is null ? await DecideAsync(terminal, client, owner!, vote, cancellationToken)
                    : await SendAsync(client, SignedAct.Sign(vote, key), cancellationToken);
                answers.Add(answer);
                if (!mesh.IsJson(arguments))
                    terminal.Print($"{proposal.Hash} {client.Read(answer, AnswerJson.Default.ProposalAnswer).Status}");
                if (!counted)
                    terminal.Say($"It is already approved; your vote was not needed.");
            }
            if (mesh.IsJson(arguments))
                terminal.Print($"[{string.Join(',', answers.Select(a => a.GetRawText()))}]");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Casts the vote as one member after the other, until the proposal is decided.</summary>
    /// <returns>The proposal as it stands, and whether any vote counts.</returns>
    public static async Task<(JsonElement Proposal, bool Counted)> DecideAsync(
        Terminal terminal, GovernanceClient client, Owner owner, Vote vote, CancellationToken cancellationToken)
    {
        var answer = await client.GetAsync($"governance/proposals/{vote.Proposal}", cancellationToken);
        var (now, voters) = (client.Read(answer, AnswerJson.Default.ProposalAnswer), new List<string>());
        foreach (var name in now.Awaited().Where(owner.Is))
        {
            if (StatusOf(now) != "open")
                break;
            using var key = owner.Key(name);
            (answer, var counted) = await SendAsync(client, SignedAct.Sign(vote with { Voter = name }, key), cancellationToken);
            now = client.Read(answer, AnswerJson.Default.ProposalAnswer);
            if (counted)
                voters.Add(name);
        }
        var status = StatusOf(now);
        var outcome = status == "open" ? $"It still waits for {string.Join(", ", now.Awaited())}." : $"The proposal is {status}.";
        if (voters.Count > 0)
            terminal.Say($"Voted as {string.Join(" and ", voters)}. {outcome}");
        else if (status is not ("approved" or "deploying" or "promoted"))
            throw new ToolException(ExitCode.Refused, $"Nothing was signed. {outcome}");
        else if (vote.Choice == VoteChoice.Reject)
            throw new ToolException(ExitCode.Refused, TooLate);
        return (answer, voters.Count > 0);
    }

    /// <summary>A proposal stays open for a moment after the deciding vote, and during its review.</summary>
    public static string StatusOf(ProposalAnswer proposal) =>
        proposal.Status == "open" ? proposal.Counted().Standing.ToString().ToLowerInvariant() : proposal.Status;

    /// <summary>Hands the vote in. One that comes after the approval is no fault of who approves: it is as they want it.</summary>
    /// <returns>The proposal as it stands, and whether the vote counts.</returns>
    private static async Task<(JsonElement Proposal, bool Counted)> SendAsync(GovernanceClient client, SignedAct<Vote> vote, CancellationToken cancellationToken)
    {
        var path = $"governance/proposals/{vote.Act.Proposal}";
        try
        {
            return (await client.PostNoteAsync($"{path}/votes", vote.Note.ToString(), cancellationToken), true);
        }
        catch (ToolException refused) when (refused.Reason == ActCode.Late)
        {
            var proposal = await client.GetAsync(path, cancellationToken);
            if (client.Read(proposal, AnswerJson.Default.ProposalAnswer).Status is not ("approved" or "deploying" or "promoted"))
                throw;
            if (vote.Act.Choice == VoteChoice.Reject)
                throw new ToolException(ExitCode.Refused, TooLate);
            return (proposal, false);
        }
    }

    /// <summary>What is signed, and what it does to the current configuration: both worked out here, from the signed operation.</summary>
    private static async Task ShowAsync(Terminal terminal, GovernanceClient client, SignedAct<Proposal> proposal, CancellationToken cancellationToken)
    {
        terminal.Error.Write(ProposalView.Signed(proposal, terminal.Now));
        if (await RouterPools.DescribeAsync(client, (proposal.Act.Operation as PoolOperation)?.Pool, cancellationToken) is { } pool)
            terminal.Say($"Pool: {pool}");
        var operation = proposal.Act.Operation;
        if (await Grantees.DescribeAsync(client, operation, cancellationToken) is { } grant)
            terminal.Say($"{grant}");
        await MemoryView.ShowOffersAsync(terminal.Error, client, MemoryChanges.HashesOf(operation) ?? [], cancellationToken);
        var tier = JsonSerializer.Serialize(TierTable.Of(proposal.Act), GovernanceJson.Default.Tier).Trim('"');
        try
        {
            var change = Change.Of(operation, await client.ConfigurationAsync(cancellationToken));
            terminal.Error.Write(ProposalView.Diff(change.Diff));
            terminal.Say($"Tier {tier}. Affects: {change.BlastRadius.Text}");
            if (CheckRules.AreNeeded(change)
                && await client.GetAsync($"governance/proposals/{proposal.Hash}", AnswerJson.Default.ProposalAnswer, cancellationToken) is { Checks: { } checks })
            {
                terminal.Say($"Checks: {checks.Summary}");
                terminal.Error.Write(new Rows(CheckView.Of(checks)));
            }
        }
        catch (ActRefusedException) when (operation is Rollback)
        {
            var it = await client.GetAsync($"governance/proposals/{proposal.Hash}", AnswerJson.Default.ProposalAnswer, cancellationToken);
            terminal.Error.Write(ProposalView.Diff([.. (it.Diff ?? []).Select(change => change.Field)]));
        }
        catch (ActRefusedException refused)
        {
            terminal.Say($"Tier {tier}. It cannot be applied to the current configuration: {refused.Message}");
        }
    }
}
