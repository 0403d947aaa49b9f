using System.CommandLine;
using System.Security.Cryptography;
using Mesh.Governance.Acts;
using Mesh.Governance.Members;
using Mesh.Tool.Client;
using Mesh.Tool.Keys;

namespace Mesh.Tool.Machines;

/// <summary><c>mesh revoke</c>: puts a machine out, at once, and withdraws the invitations of its name.</summary>
internal static class RevokeVerb
{
    public static Command Create(Terminal terminal)
    {
        var name = new Argument<string>("name") { Description = "Machine name." };
        var reason = new Option<string?>("--reason") { Description = "Reason, for the ledger." };
        var command = new Verb("revoke", "Remove a machine from the mesh, and withdraw its invitations.", "mesh revoke sam --reason 'its owner left'") { name, reason };
        var mesh = new MeshOptions(command, terminal);
        var keys = new MemberKeys(command, mesh);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var configuration = await client.ConfigurationAsync(cancellationToken);
            using var key = keys.LoadWith(arguments, configuration, Role.Admin, Role.Oncall);
            var nonce = RandomNumberGenerator.GetHexString(32, lowercase: true);
            var act = new MachineRevocation(configuration.Mesh, key.Name, arguments.GetValue(name)!, arguments.GetValue(reason) ?? "No reason was given.", terminal.Now, nonce);
            var known = await client.GetAsync($"governance/machines?name={Uri.EscapeDataString(act.Machine)}", AnswerJson.Default.MachinesAnswer, cancellationToken);
            var answer = await client.PostNoteAsync("governance/machines/revocations", SignedAct.Sign(act, key).Note.ToString(), cancellationToken);
            if (mesh.IsJson(arguments))
                terminal.Print(answer.GetRawText());
            if (known.Machines.Count == 0)
            {
                terminal.Say($"Withdrew the invitations of '{act.Machine}'. Their tokens no longer work.");
                return ExitCode.Ok;
            }
            terminal.Say($"Removed '{act.Machine}'. Its certificate is no longer valid. Its earlier invitations are withdrawn.");
            terminal.Say($"Its user's memories and chats stay here. It finds them again if it pairs from the same data folder.");
            terminal.Say($"After `mesh leave` or a reinstallation, it is a new user, whom `mesh users join` can join to the old one.");
            return ExitCode.Ok;
        });
        return command;
    }
}
