using System.CommandLine;
using Mesh.Tool.Client;

namespace Mesh.Tool.Governance.Status;

/// <summary><c>mesh status</c>: who agrees, what runs, what waits.</summary>
internal static class StatusVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("status", "Show quorum, phase, nodes, halts and open proposals.", "mesh status");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var (raw, open) = (await client.GetAsync("governance/status", cancellationToken), await client.GetAsync("governance/proposals?status=open", cancellationToken));
            if (mesh.IsJson(arguments))
                terminal.Print($$"""{"status":{{raw.GetRawText()}},"open":{{open.GetProperty("proposals").GetRawText()}}}""");
            else
                terminal.Out.Write(StatusView.Of(
                    client.Read(raw, AnswerJson.Default.StatusAnswer), client.Read(open, AnswerJson.Default.ProposalsAnswer).Proposals,
                    await RouterPools.ListOrNoneAsync(client, cancellationToken), terminal.Clock.GetUtcNow()));
            return ExitCode.Ok;
        });
        return command;
    }
}
