using System.CommandLine;
using Mesh.Tool.Governance;
using Mesh.Tool.Governance.Views;
using Spectre.Console;

namespace Mesh.Tool.Verbs.Machines;

/// <summary><c>mesh machines</c>: who joined, and who may.</summary>
internal static class MachinesVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("machines", "List joined machines and open invitations.", "mesh machines");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var raw = await client.GetAsync("governance/machines", cancellationToken);
            var known = client.Read(raw, AnswerJson.Default.MachinesAnswer);
            if (mesh.IsJson(arguments))
            {
                terminal.Print(raw.GetRawText());
                return ExitCode.Ok;
            }
            if (known.Machines.Count == 0)
                terminal.Say($"No machine has joined.");
            else
            {
                var table = ProposalView.Table("machine", "trust", "experts", "connected to");
                foreach (var machine in known.Machines)
                    table.AddRow(ProposalView.Cells(machine.Name, machine.Own ? "own" : "untrusted", string.Join(", ", machine.Experts), machine.Gateways.Count > 0
                        ? string.Join(", ", machine.Gateways) : "none"));
                terminal.Out.Write(table);
            }
            foreach (var invitation in known.Invitations.Where(i => !i.Used))
                terminal.Say($"'{invitation.Machine}' is invited by {invitation.Member}, for another {Durations.Until(invitation.Expires, terminal.Now)}.");
            return ExitCode.Ok;
        });
        return command;
    }
}
