using System.CommandLine;
using Mesh.Platform.Labs;
using Spectre.Console;

namespace Mesh.Tool.Simulate;

/// <summary><c>mesh simulate --scenario</c>: the whole mesh in virtual time, one seed as a timeline or many as means.</summary>
internal static class ScenarioVerb
{
    private const int MostSeeds = 1_000_000;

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
            var (lab, report, name) = (Lab.Simulation.Create<ISimulationLab>(), new LabReport(terminal), arguments.GetValue(scenario));
            string[] known = [.. lab.Scenarios.Select(one => one.Name)];
            bool isGood;
            if (arguments.GetValue(seeds) is { } range)
            {
                if (arguments.GetValue(seed) is not null || arguments.GetValue(svg) is not null || arguments.GetValue(events) is not null)
                    throw ToolException.Usage("--seeds cannot be used with --seed, --events or --svg.");
                var (names, (first, last)) = (name is null ? known : [Named()], Range(range));
                isGood = lab.RunScenarios(names, first, last - first + 1, report, cancellationToken);
            }
            else if (arguments.GetValue(list))
                return Task.FromResult(List(terminal, lab));
            else
                isGood = lab.RunScenario(
                    Named(), arguments.GetValue(seed) ?? 1, arguments.GetValue(events) is not null, arguments.GetValue(svg), report);
            return Task.FromResult(isGood ? ExitCode.Ok : ExitCode.Refused);

            string Named() => Array.Find(known, one => one == name) ?? throw ToolException.Usage(
                $"{(name is null ? "--scenario is missing" : $"Unknown scenario '{name}'")}. Scenarios: {string.Join(", ", known)}.");
        });
        return command;
    }

    private static (int First, int Last) Range(string text) =>
        text.Split("..") is [var from, var to] && int.TryParse(from, out var first) && int.TryParse(to, out var last) && first >= 0 && last >= first && last - first < MostSeeds
            ? (first, last) : throw ToolException.Usage($"'{text}' is not a valid seed range; expected from..to, such as 1..1000, at most {MostSeeds}.");

    private static int List(Terminal terminal, ISimulationLab lab)
    {
        var grid = Tables.Grid();
        foreach (var scenario in lab.Scenarios)
            Tables.Row(grid, scenario.Name, scenario.Description);
        terminal.Out.Write(grid);
        return ExitCode.Ok;
    }
}
