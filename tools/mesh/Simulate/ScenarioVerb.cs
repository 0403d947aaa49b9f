using System.CommandLine;
using Mesh.Simulation.Runs;
using Mesh.Simulation.Scenarios;
using Mesh.Simulation.Timelines;
using Spectre.Console;

namespace Mesh.Tool.Simulate;

/// <summary><c>mesh simulate --scenario</c>: the whole mesh in virtual time, one seed as a timeline or many as means.</summary>
internal static class ScenarioVerb
{
    private const int MostSeeds = 1_000_000, MostFaults = 20;

    public static Verb Create(Terminal terminal)
    {
        var list = new Option<bool>("--list") { Description = "List the scenarios." };
        var scenario = new Option<string?>("--scenario") { Description = "Scenario. Default with --seeds: all." };
        var seed = new Option<int?>("--seed") { Description = "Seed of one run. Default: 1." };
        var seeds = new Option<string?>("--seeds") { Description = "Seed range, such as 1..1000." };
        var events = new Option<string?>("--events") { Description = "'all' shows every event." };
        var svg = new Option<string?>("--svg") { Description = "Draw the timeline to this file." };
        events.AcceptOnlyFromAmong("all");
        var command = new Verb("simulate", "Simulate failures in virtual time.", "mesh simulate --scenario partition --seed 7\nmesh simulate --seeds 1..1000")
        { list, scenario, seed, seeds, events, svg };
        command.Does(terminal, (arguments, cancellationToken) =>
        {
            var name = arguments.GetValue(scenario);
            if (arguments.GetValue(seeds) is { } range)
            {
                if (arguments.GetValue(seed) is not null || arguments.GetValue(svg) is not null || arguments.GetValue(events) is not null)
                    throw ToolException.Usage("--seeds cannot be used with --seed, --events or --svg.");
                return Task.FromResult(Many(terminal, name is null ? Scenario.All : [Named(name)], Range(range), cancellationToken));
            }
            if (arguments.GetValue(list))
                return Task.FromResult(List(terminal));
            return Task.FromResult(One(terminal, MeshRun.Of(Named(name ?? throw ToolException.Usage($"--scenario is missing. {Known}")), arguments.GetValue(seed) ?? 1), arguments.GetValue(events) is not null, arguments.GetValue(svg)));
        });
        return command;
    }

    private static string Known => $"Scenarios: {string.Join(", ", Scenario.All.Select(s => s.Name))}.";

    private static Scenario Named(string name) => Scenario.Find(name) ?? throw ToolException.Usage($"Unknown scenario '{name}'. {Known}");

    private static (int First, int Last) Range(string text) =>
        text.Split("..") is [var from, var to] && int.TryParse(from, out var first) && int.TryParse(to, out var last) && first >= 0 && last >= first && last - first < MostSeeds
            ? (first, last) : throw ToolException.Usage($"'{text}' is not a valid seed range; expected from..to, such as 1..1000, at most {MostSeeds}.");

    private static int List(Terminal terminal)
    {
        var grid = Tables.Grid();
        foreach (var scenario in Scenario.All)
            Tables.Row(grid, scenario.Name, scenario.Description);
        terminal.Out.Write(grid);
        return ExitCode.Ok;
    }

    private static int One(Terminal terminal, MeshRun run, bool all, string? picture)
    {
        terminal.Print($"{run.Scenario.Name}, seed {run.Seed}: {run.Nodes} nodes, quorum {run.Quorum}, routers {string.Join(", ", run.Routers)}. {run.Scenario.Description}");
        foreach (var line in TimelineText.Lines(run.Timeline, all))
            terminal.Print(line);
        if (picture is not null)
            TimelinePicture.Of(run).Save(picture);
        terminal.Out.Write(RunTable.Of([(run.Scenario, [run])]));
        terminal.Print(run.Fault ?? "All invariants held.");
        return run.Fault is null ? ExitCode.Ok : ExitCode.Refused;
    }

    private static int Many(Terminal terminal, IReadOnlyList<Scenario> scenarios, (int First, int Last) seeds, CancellationToken cancellationToken)
    {
        var count = seeds.Last - seeds.First + 1;
        var results = terminal.Error.Progress().Start(progress => scenarios.Select(scenario =>
        {
            var task = progress.AddTask(Markup.Escape(scenario.Name), maxValue: count);
            var runs = Enumerable.Range(seeds.First, count).AsParallel().WithCancellation(cancellationToken).Select(seed =>
            {
                var run = RunTable.Light(MeshRun.Of(scenario, seed));
                task.Increment(1);
                return run;
            }).ToArray();
            return (scenario, (IReadOnlyList<MeshRun>)runs);
        }).ToArray());
        terminal.Out.Write(RunTable.Of(results));
        var failed = results.SelectMany(r => r.Item2).Where(r => r.Fault is not null).ToArray();
        foreach (var run in failed.Take(MostFaults))
            terminal.Print(run.Fault!);
        terminal.Print(failed.Length == 0 ? $"All invariants held in {count * scenarios.Count} runs." : $"{failed.Length} of {count * scenarios.Count} runs broke an invariant{(failed.Length > MostFaults ? $"; the first {MostFaults} are above" : "")}.");
        return failed.Length == 0 ? ExitCode.Ok : ExitCode.Refused;
    }
}
