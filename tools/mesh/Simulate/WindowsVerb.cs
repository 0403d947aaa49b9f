using System.CommandLine;
using Mesh.Platform.Labs;

namespace Mesh.Tool.Simulate;

/// <summary><c>mesh simulate windows</c>: when an idle expert should begin to decode, as figures or as a picture.</summary>
internal static class WindowsVerb
{
    public static Verb Create(Terminal terminal)
    {
        var seeds = new Option<int>("--seeds") { Description = "Runs, 2 to 10.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double?>("--seconds") { Description = "Virtual seconds. Default: 300, or 0.5 with --svg." };
        var row = new Option<int?>("--row") { Description = $"Only this row, 1 to {ISimulationLab.WindowRows}." };
        var svg = new Option<string?>("--svg") { Description = "Draw one run to this file instead." };
        var command = new Verb("windows", "Compare policies for when to start decoding.", "mesh simulate windows --seeds 5\nmesh simulate windows --row 1 --svg windows.svg")
        { seeds, seconds, row, svg };
        command.Does(terminal, (arguments, cancellationToken) =>
        {
            var chosen = arguments.GetValue(row);
            if (chosen is < 1 or > ISimulationLab.WindowRows)
                throw ToolException.Usage($"There is no row {chosen}; rows are 1 to {ISimulationLab.WindowRows}.");
            if (arguments.GetValue(seconds) is { } given && !(given is > 0 and <= 3600))
                throw ToolException.Usage($"--seconds must be above 0 and at most 3600, not {given}.");
            if (arguments.GetValue(seeds) is var runs && runs is < 2 or > 10)
                throw ToolException.Usage($"--seeds must be 2 to 10, not {runs}.");
            if (arguments.GetValue(svg) is not null && arguments.GetValue(seconds) > 60)
                throw ToolException.Usage("A picture shows 60 seconds at most.");
            var lab = Lab.Simulation.Create<ISimulationLab>();
            if (arguments.GetValue(svg) is { } file)
                lab.DrawWindows(chosen ?? 1, arguments.GetValue(seconds) ?? 0.5, file);
            else
                lab.CompareWindows(chosen, runs, arguments.GetValue(seconds) ?? 300, new LabReport(terminal), cancellationToken);
            return Task.FromResult(ExitCode.Ok);
        });
        return command;
    }
}
