using System.CommandLine;
using Mesh.Hosting.Ledgers;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Ledger;

/// <summary><c>mesh ledger find</c>: entries by type and text.</summary>
internal static class FindVerb
{
    public static Command Create(Terminal terminal)
    {
        var type = new Option<string?>("--type") { Description = "Entry type, such as proposal, vote or halt." };
        var text = new Option<string?>("--text") { Description = "Text to find, ignoring case." };
        var after = new Option<long>("--after") { Description = "Start after this index.", DefaultValueFactory = _ => -1 };
        var limit = new Option<int>("--limit") { Description = "Maximum entries.", DefaultValueFactory = _ => 100 };
        Numbers.AtLeast(limit, 1);
        var command = new Verb("find", "Search the ledger.", "mesh ledger find --type vote --text ada --limit 20") { type, text, after, limit };
        var ledger = new LedgerOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var source = ledger.Open(arguments, out var client);
            using var _ = client;
            var size = (await source.CheckpointAsync(cancellationToken)).Checkpoint.Size;
            var (wanted, word) = (arguments.GetValue(type), arguments.GetValue(text));
            var found = source.EntriesAsync(Math.Max(0, arguments.GetValue(after) + 1), size, cancellationToken)
                .Where(e => (wanted is null || e.Entry.Type == wanted) && (word is null || e.Entry.ToString().Contains(word, StringComparison.OrdinalIgnoreCase)))
                .Take(arguments.GetValue(limit));
            var table = Tables.Table("index", "time", "type", "id", "says");
            var json = new List<string>();
            await foreach (var entry in found)
            {
                json.Add(entry.Json);
                table.AddRow(Tables.Cells(entry.Cells));
            }
            if (ledger.Mesh.IsJson(arguments))
                terminal.Print($"[{string.Join(",\n", json)}]");
            else
                terminal.Out.Write(table);
            return ExitCode.Ok;
        });
        return command;
    }
}
