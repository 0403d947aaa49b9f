using System.CommandLine;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Governance.Proposals;

/// <summary><c>mesh waiting</c>: what waits for a member's vote.</summary>
internal static class WaitingVerb
{
    public static Command Create(Terminal terminal)
    {
        var all = new Option<bool>("--all") { Description = "List all proposals." };
        var command = new Verb("waiting", "List proposals that need your vote.", "mesh waiting") { all };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var owner = arguments.GetValue(all) ? null : await keys.OwnerAsync(arguments, cancellationToken);
            var query = arguments.GetValue(all) ? "" : owner is not null ? "?status=open"
                : $"?status=open&waiting_for={Uri.EscapeDataString(keys.Name(arguments))}";
            var raw = await client.GetAsync($"governance/proposals{query}", cancellationToken);
            var listed = client.Read(raw, AnswerJson.Default.ProposalsAnswer).Proposals.Zip(raw.GetProperty("proposals").EnumerateArray())
                .Where(one => owner is null || one.First.Awaited().Any(owner.Is)).ToList();
            var proposals = listed.ConvertAll(one => one.First);
            if (mesh.IsJson(arguments))
                terminal.Print($"[{string.Join(',', listed.Select(one => one.Second.GetRawText()))}]");
            else if (proposals.Count == 0)
                terminal.Say($"No proposals are waiting.");
            else
                terminal.Out.Write(ProposalView.List(proposals, terminal.Now));
            return ExitCode.Ok;
        });
        return command;
    }
}
