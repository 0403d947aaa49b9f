using System.CommandLine;
using System.Text.Json;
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
            var (raw, open) = (await StatusAsync(client, cancellationToken), await client.GetAsync("governance/proposals?status=open", cancellationToken));
            if (mesh.IsJson(arguments))
                terminal.Print($$"""{"status":{{raw.GetRawText()}},"open":{{open.GetProperty("proposals").GetRawText()}}}""");
            else
                terminal.Out.Write(StatusView.Of(
                    client.Read(raw, AnswerJson.Default.StatusAnswer), client.Read(open, AnswerJson.Default.ProposalsAnswer).Proposals,
                    await RouterPools.ListOrNoneAsync(client, cancellationToken), terminal.Clock.GetUtcNow()));
            if ((await RouterAsync(client, cancellationToken))?.StorageFault is { } fault)
                terminal.SayPlain(fault);
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>While governance is down, the router still knows whether it is halted.</summary>
    private static async Task<JsonElement> StatusAsync(GovernanceClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await client.GetAsync("governance/status", cancellationToken);
        }
        catch (ToolException away) when (away.Reason == "governance_unavailable")
        {
            if (await RouterAsync(client, cancellationToken) is not { Governance: { } router })
                throw;
            throw new ToolException(away.Code, $"{away.Message} The router is {(router.Halted ? "halted" : "not halted")}.") { Reason = away.Reason };
        }
    }

    private static async Task<RouterStatusAnswer?> RouterAsync(GovernanceClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await client.GetAsync("mesh/status", AnswerJson.Default.RouterStatusAnswer, cancellationToken);
        }
        catch (ToolException)
        {
            return null;
        }
    }
}
