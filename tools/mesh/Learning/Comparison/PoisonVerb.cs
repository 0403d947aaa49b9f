using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Mesh.Learning.Comparison;
using Mesh.Learning.Pooling.Poisoning;
using Mesh.Statistics;
using Spectre.Console;

namespace Mesh.Tool.Learning.Comparison;

/// <summary><c>mesh learn poison</c>: what poisoners and noise cost a pool, simulated on the table of <c>mesh learn table</c>.</summary>
internal static class PoisonVerb
{
    private const int MostSeeds = 200, MostThumbs = 8000;

    private static readonly double[] Noises = [0.1, 0.3, 1, 3];

    public static Command Create(Terminal terminal)
    {
        var path = Bundled.TableOption();
        var thumbs = new Option<int>("--ratings", "--thumbs") { Description = $"Ratings per member, 1 to {MostThumbs}.", DefaultValueFactory = _ => 300 };
        var seeds = new Option<int>("--seeds") { Description = $"Rounds, 5 to {MostSeeds}.", DefaultValueFactory = _ => 40 };
        var verb = new Verb("poison", "Simulate poisoning of the shared model.", "mesh learn poison --ratings 100")
        { path, thumbs, seeds };
        verb.Does(terminal, (arguments, cancellationToken) =>
        {
            if (arguments.GetValue(thumbs) is < 1 or > MostThumbs || arguments.GetValue(seeds) is < 5 or > MostSeeds)
                throw ToolException.Usage($"--ratings must be 1 to {MostThumbs}, and --seeds 5 to {MostSeeds}.");
            var table = CompareVerb.Checked(() => AnswerTable.Load(arguments.GetValue(path)!));
            var rounds = CompareVerb.Checked(() => new PoisonedRounds(table, arguments.GetValue(thumbs), arguments.GetValue(seeds), cancellationToken));
            terminal.Out.Write(TableOf(rounds, [.. table.Rows.Select(row => row.Domain).Distinct()], cancellationToken));
            terminal.Print("Per cent of the answers to questions that had no feedback, with 95 % intervals.");
            terminal.Print("Differences are paired, from the shared model of the eight honest members.");
            return Task.FromResult(ExitCode.Ok);
        });
        return verb;
    }

    private static Table TableOf(PoisonedRounds rounds, string[] domains, CancellationToken cancellationToken)
    {
        var honest = rounds.Honest;
        var printed = Consoles.Table("", ["right", "difference", "in the worst domain", "the same without safeguards", "poisoners left out", "honest left out"]);
        printed.AddRow("honest shared model", CompareVerb.Cell(honest.Right()));
        printed.AddRow(Row("no feedback", rounds.Gate));
        printed.AddRow(Row("one member alone", rounds.Alone));
        foreach (var (attack, noise) in Enum.GetValues<Attack>().Select(attack => (attack, 0.0)).Concat(Noises.Select(noise => (Attack.None, noise))))
        {
            var outcome = rounds.Run(attack, noise, cancellationToken);
            var name = noise > 0
                ? FormattableString.Invariant($"no attack, noise {noise}")
                : $"attack: {JsonNamingPolicy.SnakeCaseLower.ConvertName($"{attack}").Replace('_', ' ')}";
            printed.AddRow([.. Row(name, outcome.Tried), Worst(outcome.Untried), attack == Attack.None ? "" : Share(outcome.PoisonersLeftOut), Share(outcome.HonestLeftOut)]);
        }
        return printed;

        string[] Row(string name, Outcome outcome) => [name, CompareVerb.Cell(outcome.Right()), Difference(outcome.Gain(honest)), Worst(outcome)];

        string Worst(Outcome outcome) => Difference(domains.Select(domain => outcome.Gain(honest, domain)).MinBy(gain => gain.Mean));
    }

    private static string Difference(Interval gain) => CompareVerb.Cell(gain, "+0.0;-0.0;0.0");

    private static string Share(double share) => (100 * share).ToString("0.0", CultureInfo.InvariantCulture);
}
