using System.CommandLine;
using Mesh.Hosting.Ledgers;
using Mesh.Tool.Texts;

namespace Mesh.Tool.Ledger;

/// <summary><c>mesh ledger tail</c>: the newest committed entries, and those that come.</summary>
internal static class TailVerb
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Create(Terminal terminal)
    {
        var follow = new Option<bool>("--follow", "-f") { Description = "Keep printing new entries." };
        var count = new Option<int>("--lines", "-n") { Description = "Number of entries.", DefaultValueFactory = _ => 10 };
        Numbers.AtLeast(count, 0);
        var command = new Verb("tail", "Show the newest entries.", "mesh ledger tail -f") { follow, count };
        var ledger = new LedgerOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var source = ledger.Open(arguments, out var client);
            using var _ = client;
            var size = (await source.CheckpointAsync(cancellationToken)).Checkpoint.Size;
            var next = Math.Max(0, size - arguments.GetValue(count));
            while (true)
            {
                await foreach (var entry in source.EntriesAsync(next, size, cancellationToken))
                {
                    terminal.Print(ledger.Mesh.IsJson(arguments) ? entry.Json : string.Join("  ", entry.Cells.Select(Plain.Of)));
                    next = entry.Index + 1;
                }
                if (!arguments.GetValue(follow) || terminal.Streams.IsOutputClosed)
                    return ExitCode.Ok;
                await Task.Delay(Pause, terminal.Clock, cancellationToken);
                size = await NewestAsync(source, size, cancellationToken);
            }
        });
        return command;
    }

    /// <summary>A mesh that restarts is waited for.</summary>
    private static async Task<long> NewestAsync(ILedgerSource source, long size, CancellationToken cancellationToken)
    {
        try
        {
            return Math.Max(size, (await source.CheckpointAsync(cancellationToken)).Checkpoint.Size);
        }
        catch (ToolException fault) when (fault.Code is ExitCode.Unreachable or ExitCode.TimedOut)
        {
            return size;
        }
    }
}
