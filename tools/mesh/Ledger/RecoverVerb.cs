using System.CommandLine;
using System.Text.Json;
using Mesh.Governance.Http.Nodes;
using Mesh.Platform.Files;
using Mesh.Tool.Client;
using Spectre.Console;

namespace Mesh.Tool.Ledger;

/// <summary><c>mesh ledger recover</c>: the nodes of this machine go on with an older ledger than they have signed, where the newer one is gone.</summary>
internal static class RecoverVerb
{
    public static Command Create(Terminal terminal)
    {
        var yes = new Option<bool>("--yes") { Description = "Do not ask for confirmation." };
        var command = new Verb("recover", "Accept a ledger restored from an older backup. Run on every machine while stopped.",
            "mesh ledger recover --data /srv/mesh") { yes };
        var mesh = new MeshOptions(command, terminal) { FindsRunningMesh = false };
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var data = mesh.Data(arguments);
            using var nodes = Open(data);
            if (nodes.Known.Count == 0)
                throw ToolException.Usage($"{data} has no governed node. Set --data or Mesh__Data to the mesh's data folder.");
            var table = Tables.Table("node", "mesh", "entries signed", "configuration");
            foreach (var node in nodes.Known)
                table.AddRow(Tables.Cells(node.Node, node.Mesh, Text(node.Signed), Text(node.Configuration)));
            terminal.Error.Write(table);
            terminal.Say(
                $"Votes, members, nodes and settings decided after the stored ledger ends will be lost. An empty store restarts from the genesis. Keys and halts are kept.");
            if (!arguments.GetValue(yes))
            {
                if (!mesh.IsInteractive(arguments))
                    throw ToolException.Usage("Cannot ask for confirmation here. Use --yes.");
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
