using System.CommandLine;
using System.Globalization;
using Mesh.Inference.Windows;
using Mesh.Simulation.Windows;
using Mesh.Statistics;
using Spectre.Console;

namespace Mesh.Tool.Simulate;

/// <summary><c>mesh simulate windows</c>: when an idle expert should begin to decode, as figures or as a picture.</summary>
internal static class WindowsVerb
{
    private const int Seed = 1;
    private static readonly WindowPolicy[] Pictured = [WindowPolicy.AtOnce, WindowPolicy.AllExpected, WindowPolicy.Phases];

    public static Verb Create(Terminal terminal)
    {
        var seeds = new Option<int>("--seeds") { Description = "Runs, 2 to 10.", DefaultValueFactory = _ => 5 };
        var seconds = new Option<double?>("--seconds") { Description = "Virtual seconds. Default: 300, or 0.5 with --svg." };
        var row = new Option<int?>("--row") { Description = $"Only this row, 1 to {WindowRow.Count}." };
        var svg = new Option<string?>("--svg") { Description = "Draw one run to this file instead." };
        var command = new Verb("windows", "Compare policies for when to start decoding.", "mesh simulate windows --seeds 5\nmesh simulate windows --row 1 --svg windows.svg")
        { seeds, seconds, row, svg };
        command.Does(terminal, (arguments, cancellationToken) =>
        {
            var chosen = arguments.GetValue(row);
            if (chosen is < 1 || chosen > WindowRow.All.Count)
                throw ToolException.Usage($"There is no row {chosen}; rows are 1 to {WindowRow.All.Count}.");
            if (arguments.GetValue(seconds) is { } given && !(given is > 0 and <= 3600))
                throw ToolException.Usage($"--seconds must be above 0 and at most 3600, not {given}.");
            if (arguments.GetValue(seeds) is var runs && runs is < 2 or > 10)
                throw ToolException.Usage($"--seeds must be 2 to 10, not {runs}.");
            if (arguments.GetValue(svg) is not null && arguments.GetValue(seconds) > 60)
                throw ToolException.Usage("A picture shows 60 seconds at most.");
            if (arguments.GetValue(svg) is { } file)
                WindowPicture.Of(WindowRow.All[(chosen ?? 1) - 1], Pictured, Seed, (arguments.GetValue(seconds) ?? 0.5) * 1000).Save(file);
            else
                Figures(terminal, chosen is { } one ? [WindowRow.All[one - 1]] : WindowRow.All, runs, (arguments.GetValue(seconds) ?? 300) * 1000, cancellationToken);
            return Task.FromResult(ExitCode.Ok);
        });
        return command;
    }

    private static void Figures(Terminal terminal, IReadOnlyList<WindowRow> rows, int runs, double milliseconds, CancellationToken cancellationToken)
    {
        var policies = Enum.GetValues<WindowPolicy>();
        var table = Tables.Table(["row", .. policies.Select(p => p.ToString()), "oscillator order"]);
        foreach (var row in rows)
        {
            terminal.Say($"{row}");
            var results = policies.Select(policy => Enumerable.Range(1, runs).AsParallel().WithCancellation(cancellationToken).Select(seed => WindowSimulation.Run(row, policy, seed, milliseconds)).ToArray()).ToArray();
            table.AddRow(Tables.Cells([
                row.ToString(), .. results.Select(r => Interval.OfMean(r.Select(x => x.TokensPerSecond)).ToString("0")),
                results[Array.IndexOf(policies, WindowPolicy.Phases)].Average(r => r.Order).ToString("0.00", CultureInfo.InvariantCulture)]));
        }
        terminal.Out.Write(table);
    }
}
