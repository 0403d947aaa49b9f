using System.CommandLine;
using System.Text.Json.Nodes;
using Mesh.Governance.Configurations;
using Mesh.Hosting.Ledgers;
using Mesh.Ledger.Checkpoints;
using Spectre.Console;

namespace Mesh.Tool.Ledger;

/// <summary><c>mesh ledger verify</c>: the whole ledger, and that what runs follows from it.</summary>
internal static class VerifyVerb
{
    /// <summary>How often a configuration that is newer than the committed ledger is waited for.</summary>
    private const int MostTries = 10;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    public static Command Create(Terminal terminal)
    {
        var command = new Verb("verify", "Verify all hashes, signatures and rules.",
            "mesh ledger verify --genesis genesis.json\nmesh ledger verify --from audit --genesis genesis.json");
        var ledger = new LedgerOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            var genesis = ledger.Genesis(arguments);
            var source = ledger.Open(arguments, out var client);
            using var _ = client;
            if (genesis is null)
                terminal.Say($"[yellow]No genesis was given, so the ledger's own first entry is trusted.[/]");
            var audit = new LedgerAudit(source, genesis);
            var (head, cosigned) = await RunAsync(terminal, source, audit, cancellationToken);
            var inForce = client is null ? null : await client.ConfigurationWithMachinesAsync(cancellationToken);
            var before = audit.State.Configuration!;
            for (var tries = 0; inForce is not null && IsAhead(inForce, audit.State.Configuration!) && tries < MostTries; tries++)
            {
                before = audit.State.Configuration!;
                await Task.Delay(Pause, terminal.Clock, cancellationToken);   // a version may be there a moment before it is committed
                (head, cosigned) = await RunAsync(terminal, source, audit, cancellationToken);
                inForce = await client!.ConfigurationWithMachinesAsync(cancellationToken);
            }
            if (inForce is not null && !HaveSameMachines(before, audit.State.Configuration!) && !HaveSameMachines(inForce, audit.State.Configuration!))
            {
                terminal.Say($"[yellow]Machines keep joining or leaving, so the mesh's list of them was not compared with the ledger.[/]");
                inForce = inForce with { Machines = audit.State.Configuration!.Machines };
            }
            if (inForce is not null)
                Compare(inForce, audit.State.Configuration!);
            Report(terminal, ledger.Mesh.IsJson(arguments), audit, head, cosigned, inForce is not null);
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task<(SignedCheckpoint Head, IReadOnlyList<Cosignature> Cosigned)> RunAsync(Terminal terminal, ILedgerSource source, LedgerAudit audit, CancellationToken cancellationToken)
    {
        var head = await source.CheckpointAsync(cancellationToken);
        var cosigned = await terminal.Error.Progress().AutoClear(true).Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn()).StartAsync(progress =>
        {
            var task = progress.AddTask($"{head.Checkpoint.Size} entries", maxValue: Math.Max(1, head.Checkpoint.Size));
            return audit.RunAsync(head, new Done(task), cancellationToken);
        });
        return (head, cosigned);
    }

    /// <summary>Told in place, where <see cref="Progress{T}"/> would be late.</summary>
    private sealed class Done(ProgressTask task) : IProgress<long>
    {
        public void Report(long entries) => task.Value = entries;
    }

    private static bool IsAhead(MeshConfiguration inForce, MeshConfiguration decided) => inForce.Version != decided.Version || !HaveSameMachines(inForce, decided);

    private static bool HaveSameMachines(MeshConfiguration one, MeshConfiguration other) => (one.Machines ?? []).SequenceEqual(other.Machines ?? []);

    private static void Compare(MeshConfiguration inForce, MeshConfiguration decided)
    {
        if (inForce.Version != decided.Version)
            throw ToolException.Unverified($"The mesh reports configuration {inForce.Version} as active, but the committed ledger leads to {decided.Version}.");
        if (inForce != decided)
            throw ToolException.Unverified($"The mesh's active configuration {inForce.Version} differs from the one in the ledger.");
    }

    private static void Report(Terminal terminal, bool isJson, LedgerAudit audit, SignedCheckpoint head, IReadOnlyList<Cosignature> cosigned, bool isInForce)
    {
        var (checkpoint, configuration) = (head.Checkpoint, audit.State.Configuration!);
        var losses = audit.State.Seeds.Values.Where(seeds => seeds.Lost > 0).OrderBy(seeds => seeds.Router, StringComparer.Ordinal).ToArray();
        if (isJson)
        {
            var lost = new JsonArray([.. losses.Select(s => new JsonObject { ["router"] = s.Router, ["lost"] = s.Lost, ["last_loss"] = s.LastLoss })]).ToJsonString();
            var names = string.Join(',', cosigned.Select(c => $"\"{System.Text.Json.JsonEncodedText.Encode(c.Witness.Name)}\""));
            terminal.Print($$"""{"verified":true,"origin":"{{System.Text.Json.JsonEncodedText.Encode(checkpoint.Origin)}}","size":{{checkpoint.Size}},"root":"{{checkpoint.Root.Hex}}","lamport":{{audit.Lamport}},"cosigned":[{{names}}],"configuration":{{configuration.Version}},"in_force":{{(isInForce ? "true" : "null")}},"lost_seeds":{{lost}}}""");
            return;
        }
        terminal.Print($"Verified: {checkpoint.Size} entries of {Plain.Of(checkpoint.Origin)}, root {checkpoint.Root.Hex}.");
        terminal.Print($"Cosigned by {string.Join(", ", cosigned.Select(c => $"{Plain.Of(c.Witness.Name)} at {DateTimeOffset.FromUnixTimeSeconds(c.Time):u}"))}. Lamport times rise to {audit.Lamport}.");
        terminal.Print($"Every entry follows the rules; the result is configuration {configuration.Version}{(isInForce ? ", which is active" : "")}.");
        foreach (var seeds in losses)
            terminal.Print(Plain.Of($"Warning: {seeds.Router} lost {(seeds.Lost == 1 ? "an audit seed" : $"{seeds.Lost} audit seeds")}; see {seeds.LastLoss}. "
                + "Nobody can check which sessions it had to audit in that time."));
    }
}
