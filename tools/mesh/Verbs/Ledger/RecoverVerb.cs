using System.CommandLine;
using System.Text.Json;
using Mesh.Governance.Http.Nodes;
using Mesh.Platform.Files;
using Mesh.Tool.Governance;
using Mesh.Tool.Governance.Views;
using Spectre.Console;

namespace Mesh.Tool.Verbs.Ledger;

/// <summary><c>mesh ledger recover</c>: the nodes of this machine go on with an older ledger than they have signed, where the newer one is gone.</summary>
internal static class RecoverVerb
{
    public static Command Create(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Does it without asking." };
        var command = new Verb("recover", "Makes the nodes of this machine accept the ledger that is in the store, where an older backup was put back and the newer store is gone for good. Stop the mesh, run it on every machine, start the mesh.",
            "mesh ledger recover --data /srv/mesh") { yes };
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var data = mesh.Data(arguments);
            using var nodes = Open(data);
            if (nodes.Known.Count == 0)
                throw ToolException.Usage($"{data} has no governed node. --data or Mesh__Data names the mesh's data folder.");
            var table = ProposalView.Table("node", "mesh", "entries signed", "configuration");
            foreach (var node in nodes.Known)
                table.AddRow(ProposalView.Cells(node.Node, node.Mesh, Text(node.Signed), Text(node.Configuration)));
            terminal.Error.Write(table);
            terminal.Say($"What people decided after the ledger in the store ends is lost: votes, members, nodes, settings. An empty store begins again with the genesis. Keys and halts stay.");
            if (!arguments.GetValue(yes))
            {
                if (!mesh.IsInteractive(arguments))
                    throw ToolException.Usage("Nobody can be asked here: --yes does it.");
                if (!await terminal.ConfirmAsync("Forget these entries and accept the ledger in the store?", cancellationToken))
                    throw new ToolException(ExitCode.Refused, "Nothing was changed.");
            }
            nodes.Forget();
            if (mesh.IsJson(arguments))
                terminal.Print($"[{string.Join(',', nodes.Known.Select(n => $"\"{JsonEncodedText.Encode(n.Node)}\""))}]");
            else
                terminal.Print($"Recovered: {string.Join(", ", nodes.Known.Select(n => n.Node))}. Start the mesh when this is done on every machine.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static StoppedNodes Open(string data)
    {
        try
        {
            return new(data);
        }
        catch (IOException running) when (running is not UnreadableFileException)
        {
            throw new ToolException(ExitCode.Refused, $"Stop the mesh first. {running.Message}");
        }
    }

    private static string Text(long? number) => number is { } known ? $"{known}" : "unknown";
}
