using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Mesh.Contracts.Experts;
using Mesh.Hub.Progress;
using Mesh.Joining.Dialling;
using Mesh.Platform.Catalog;
using Mesh.Platform.Paths;
using Mesh.Tool.Client;
using Mesh.Tool.Machines;
using Mesh.Tool.Pulling;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Models;

/// <summary><c>mesh ps</c>: the models that are in memory or on their way there.</summary>
internal static class PsVerb
{
    public static Command Create(Terminal terminal)
    {
        var command = new Verb("ps", "List loaded models, with memory, processor, kernels, speed and stages.", "mesh ps");
        var mesh = new MeshOptions(command, terminal);
        command.Does(terminal, async (arguments, cancellationToken) =>
        {
            using var router = await new MeshAccess(mesh, arguments, terminal).OpenRouterAsync(cancellationToken);
            router.Service = Problem.Router;
            var raw = await router.GetAsync("mesh/experts", cancellationToken);
            var all = router.Read(raw, AnswerJson.Default.ExpertsAnswer).Experts;
            var running = all.Zip(raw.GetProperty("experts").EnumerateArray()).Where(e => e.First.IsLoaded || e.First is { State: "loading", Model: not null }).ToArray();
            var experts = running.Select(e => e.Second);
            if (router.IsAlone && !mesh.IsJson(arguments))
                terminal.Print(Plain.Of($"{Problem.Alone} {WhyAlone(mesh.Data(arguments), router.Url)}".TrimEnd()));
            if (mesh.IsJson(arguments))
                terminal.Print(JsonSerializer.Serialize<object>(router.IsAlone ? new { experts, alone = true } : new { experts }));
            else if (running.Length == 0)
                terminal.Print("No model is loaded. `mesh experts` lists all models.");
            else
                Show(terminal, [.. running.Select(e => e.First)]);
            if (!mesh.IsJson(arguments)
                && all.Where(e => e.State == "away" && !ServerAddress.Is(e.Source ?? "")).Select(e => e.Name ?? e.Id).ToArray() is { Length: > 0 } away)
                terminal.Print(Plain.Of($"{Plain.Some(away)}: away. `mesh machines` lists the machines."));
            foreach (var waiting in all.Where(e => e.MissingBytes > 0 && !mesh.IsJson(arguments)))
                terminal.Print(Plain.Of($"{waiting.Called} is waiting for memory: {waiting.Reason}"));
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Null unless the address is this computer's door.</summary>
    private static string? WhyAlone(string data, Uri url) =>
        DoorAddress.FolderOf(data) is { } folder && url.IsLoopback && DoorAddress.Last(folder)?.EndsWith($":{url.Port}", StringComparison.Ordinal) == true
            ? AloneNote.Read(folder) : null;

    /// <summary>A GPU's name is too long for a column, so it follows the table, once for all experts that are alike.</summary>
    private static void Show(Terminal terminal, ExpertAnswer[] experts)
    {
        terminal.Out.Write(TableOf(experts, terminal.Clock.GetUtcNow()));
        foreach (var alike in experts.Where(expert => expert.Chain is null).GroupBy(DeviceOf, expert => expert.Name ?? expert.Id).Where(alike => alike.Key.Length > 0))
            terminal.Print(Plain.Of($"{Plain.Some([.. alike])}: {alike.Key}"));
        foreach (var split in experts.Where(expert => expert.Chain is not null))
            ChainView.Show(terminal, split.Called, split.Chain!.Stages, split.Chain.Pause);
    }

    private static string DeviceOf(ExpertAnswer expert) =>
        $"{(expert.GpuLayers > 0 ? $"{expert.GpuLayers} of {expert.Layers} layers on {expert.Device}." : "")} {expert.DeviceReason}".Trim();

    private static Table TableOf(ExpertAnswer[] experts, DateTimeOffset now)
    {
        // Borders would take too much of a narrow terminal.
        var table = Tables.Table("model", "where", "memory", "processor", "kernels", "context", "tokens/s", "sessions", "until").NoBorder();
        if (experts.Any(expert => expert.ReplicaOf is not null))
            table.AddColumn("replica of");
        foreach (var expert in experts)
            table.AddRow(Tables.Cells(
                expert.Name ?? expert.Id,
                expert.Chain is { Stages: [var only] } ? $"machine {only.Host}"
                : expert.Chain is { } chain ? $"{chain.Stages.Count} stages"
                    : new ModelSource(expert.Source ?? "").Machine is { } machine ? $"machine {machine}"
                    : expert.OnServer is { } server ? $"server {server}" : expert.Worker ?? "-",
                (expert.UsedBytes > 0 ? expert.UsedBytes : expert.Model?.MemoryBytes) is > 0 and var bytes ? Sizes.Of(bytes) : "-",
                expert.Processor ?? "-",
                expert.Kernels ?? "-",
                expert.Model?.ContextLength is > 0 and var context ? $"{context}" : "-",
                expert.Model?.TokensPerSecond is > 0 and var speed ? speed.ToString(speed < 100 ? "0.0" : "0", CultureInfo.InvariantCulture) : "-",
                $"{expert.ActiveSessions}",
                UntilOf(expert, now),
                expert.ReplicaOf is null ? "-" : expert.OnlyByName is null ? expert.ReplicaOf : $"{expert.ReplicaOf} (by name only)")[..table.Columns.Count]);
        return table;
    }

    private static string UntilOf(ExpertAnswer expert, DateTimeOffset now) =>
        expert.State == "loading" ? $"loading, {Math.Floor(expert.Progress * 100)} %"
        : (expert.OnServer is not null ? "-" : expert.ExpiresAt is { } end ? $"{Durations.Text(end - now)} from now" : "no time limit")
            + (expert.State == "ready" ? "" : $" ({expert.State})");
}
