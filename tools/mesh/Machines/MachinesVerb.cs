using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Mesh.Hub.Progress;
using Mesh.Tool.Client;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Machines;

/// <summary><c>mesh machines</c>: governance says who joined and who may, and the router says how each machine does.</summary>
internal static class MachinesVerb
{
    private const int PageSize = 1000, MaxPages = 100, MaxInvitations = 20;

    public sealed record Seen(MachineFacts Facts, JsonElement Raw);

    public static Command Create(Terminal terminal)
    {
        var command = new Verb("machines", "List workers, joined machines and open invitations.", "mesh machines");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var client = mesh.Open(arguments);
            var (seen, isGoverned) = await AskRouterAsync(client, cancellationToken);
            var raw = isGoverned ? await client.GetAsync("governance/machines", cancellationToken)
                : JsonElement.Parse("""{"machines":[],"invitations":[],"gateways":[],"authority":"","upgrade":[]}""");
            var known = client.Read(raw, AnswerJson.Default.MachinesAnswer);
            var workers = seen.FindAll(machine => machine.Facts.Kind == "worker");
            var joined = seen.Where(machine => machine.Facts.Kind != "worker").DistinctBy(machine => machine.Facts.Name).ToDictionary(machine => machine.Facts.Name);
            if (mesh.IsJson(arguments))
            {
                terminal.Print(Merge(raw, joined, workers).ToJsonString());
                return ExitCode.Ok;
            }
            if (known.Machines.Count + workers.Count > 0)
                Show(terminal, new(workers.ConvertAll(w => w.Facts), known.Gateways),
                    [.. workers.Select(w => ((MachineAnswer?)null, (MachineFacts?)w.Facts)), .. known.Machines.Select(m => (m, joined.GetValueOrDefault(m.Name)?.Facts))]);
            if (known.Machines.Count == 0)
                terminal.Say($"No machine has joined.");
            if (known.Upgrade is { Count: > 0 } old)
                terminal.Print(Plain.Of($"{Plain.Some([.. old])}: another protocol than governance. Run the same release on all nodes."));
            var open = known.Invitations.Where(i => !i.Used).ToList();
            foreach (var invitation in open.Take(MaxInvitations))
                terminal.Say($"'{invitation.Machine}' is invited by {invitation.Member}, for another {Durations.Until(invitation.Expires, terminal.Now)}.");
            if (open.Count > MaxInvitations)
                terminal.Say($"{open.Count} invitations are open. --json lists them all.");
            if (open.Count > 0)
                terminal.Say($"`mesh revoke NAME` withdraws an invitation.");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>The address may be that of governance itself. Then there is only what governance says.</summary>
    public static async Task<(List<Seen> Machines, bool IsGoverned)> AskRouterAsync(GovernanceClient client, CancellationToken cancellationToken)
    {
        var (all, isGoverned) = (new List<Seen>(), true);
        for (var offset = 0; offset < MaxPages * PageSize; offset += PageSize)
        {
            if (await client.FindBytesAsync($"mesh/machines?limit={PageSize}&offset={offset}", cancellationToken) is not { } bytes)
                break;
            var raw = client.Json(bytes);
            var page = client.Read(raw, AnswerJson.Default.MachinePageAnswer);
            all.AddRange(page.Machines.Zip(raw.GetProperty("machines").EnumerateArray(), (facts, json) => new Seen(facts, json)));
            isGoverned = page.Governed;
            if (offset + PageSize >= page.Total)
                break;
        }
        return (all, isGoverned);
    }

    /// <summary>Governance's answer, with the router's fields added to each machine, and the workers.</summary>
    private static JsonObject Merge(JsonElement raw, Dictionary<string, Seen> joined, List<Seen> workers)
    {
        var all = JsonObject.Create(raw)!;
        foreach (var machine in all["machines"]!.AsArray().OfType<JsonObject>())
            if (joined.GetValueOrDefault((string)machine["name"]!) is { } seen)
                foreach (var (name, value) in JsonObject.Create(seen.Raw)!)
                    machine.TryAdd(name, value?.DeepClone());
        all["workers"] = new JsonArray([.. workers.Select(worker => JsonObject.Create(worker.Raw))]);
        return all;
    }

    /// <summary>The names of CPUs and GPUs are too long for a column, so they follow the table, once for all machines that are alike.</summary>
    private static void Show(Terminal terminal, HostNames hosts, (MachineAnswer? Joined, MachineFacts? Facts)[] machines)
    {
        var table = Tables.Table("machine", "trust", "experts", "connected to", "state", "tokens/s", "sessions", "share").NoBorder();
        foreach (var (joined, facts) in machines)
            table.AddRow(Tables.Cells(
                joined?.Name ?? hosts.Of(facts!),
                joined is null ? facts!.Trust : joined.Own ? "own" : "untrusted",
                facts is { ModelCount: > 0 } or { Stages.Count: > 0 } ? ModelsOf(facts) : facts is { HostsOnlyStages: true } ? "-" : string.Join(", ", joined?.Experts ?? []),
                joined is null ? "(a worker)" : joined.Gateways.Count > 0 ? string.Join(", ", hosts.OfGateways(joined.Gateways)) : "none",
                facts?.State ?? "-",
                facts?.TokensPerSecond is > 0 and { } speed ? speed.ToString(speed < 100 ? "0.0" : "0", CultureInfo.InvariantCulture) : "-",
                facts is null ? "-" : $"{facts.Sessions}",
                facts is { Share: > 0 } ? (facts.Share * 100).ToString(facts.Share < 0.1 ? "0.0#" : "0", CultureInfo.InvariantCulture) + " %" : "-"));
        terminal.Out.Write(table);
        var all = machines.Select(machine => machine.Facts).OfType<MachineFacts>().Select(facts => facts with { Name = hosts.Of(facts) }).ToList();
        foreach (var alike in all.Where(facts => facts.Rest is not null).GroupBy(facts => facts.Rest, facts => facts.Name))
            terminal.Print(Plain.Of($"{Plain.Some([.. alike])}: resting, because {alike.Key}."));
        ShowUsage(terminal, all.FindAll(facts => facts.Gave?.Requests > 0 || facts.Took is not null));
        foreach (var alike in all.Where(facts => facts.Hardware is not null).GroupBy(facts => Describe(facts.Hardware!), facts => facts.Name))
            terminal.Print(Plain.Of($"{Plain.Some([.. alike])}: {alike.Key}"));
        if (all.SelectMany(facts => facts.Models).Where(model => model.OnlyByName is not null).Select(model => model.Id).ToArray() is { Length: > 0 } alone)
            terminal.Print(Plain.Of($"{Plain.Some(alone)}: by name only. Mesh__UntrustedReplicas=true lets untrusted machines answer for your experts."));
        foreach (var chain in all.SelectMany(facts => facts.Stages ?? []).GroupBy(part => part.Name))
            ChainView.Show(terminal, chain.Key, chain.Select(part => part.Stage), chain.First().Pause);
    }

    /// <summary>A table of its own, because the first one fills a terminal's width.</summary>
    private static void ShowUsage(Terminal terminal, List<MachineFacts> machines)
    {
        if (machines.Count == 0)
            return;
        var table = Tables.Table("machine", "gave", "took").NoBorder();
        foreach (var machine in machines)
            table.AddRow(Tables.Cells(machine.Name, Describe(machine.Gave), Describe(machine.Took)));
        terminal.Print("");
        terminal.Out.Write(table);
        terminal.Print("");
    }

    private static string Describe(MachineUsage? usage) =>
        usage is var (requests, tokens) ? $"{requests} {(requests == 1 ? "request" : "requests")}, {tokens} {(tokens == 1 ? "token" : "tokens")}" : "-";

    private static string ModelsOf(MachineFacts machine) =>
        string.Join(", ", machine.Models.ExceptBy((machine.Stages ?? []).Select(part => part.Id), model => model.Id)
            .Select(model => model.ReplicaOf is null ? model.Id : $"{model.Id} (replica of {model.ReplicaOf})")
            .Concat((machine.Stages ?? []).Select(part => $"{part.Id} ({part.Stage.Layers})")))
        + (machine.ModelCount > machine.Models.Count ? $" and {machine.ModelCount - machine.Models.Count} more" : "");

    private static string Describe(HardwareAnswer hardware) => string.Join(", ", (string[])
    [
        hardware.Cpu ?? "unknown CPU", hardware.Cores == 1 ? "1 core" : $"{hardware.Cores} cores", Sizes.Of(hardware.MemoryBytes),
        .. hardware.Gpus.Select(gpu => $"{gpu.Name} ({Sizes.Of(gpu.MemoryBytes)})"),
    ]);
}
