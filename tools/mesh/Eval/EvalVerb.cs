using System.CommandLine;
using System.Globalization;
using Mesh.Ensemble;
using Mesh.Ensemble.Gating;
using Mesh.Evaluation;
using Mesh.Evaluation.Perplexity;
using Mesh.Platform.Files;
using Mesh.Tool.Texts;
using Mesh.Training.Gates;
using Mesh.Training.Scores;
using Spectre.Console;

namespace Mesh.Tool.Eval;

/// <summary><c>mesh eval</c>: perplexity per domain of every expert and of every way to mix them. The table goes to standard output, progress to standard error.</summary>
internal static class EvalVerb
{
    public const string PerplexityNote = "Perplexity alone earns no vote among chat models: a mix can predict texts better and still answer worse. "
        + "To find out who should answer, run `mesh eval answers --questions FILE`.";

    public static Command Create(Terminal terminal, Command answers)
    {
        var command = new Verb("eval", "Measure the perplexity of each expert and mix.", "mesh eval\nmesh eval --texts mine.jsonl --part all") { answers };
        var corpus = new CorpusOptions(command);
        var gate = new Option<string>("--gate") { Description = "Gate file; skipped if missing.", DefaultValueFactory = _ => Bundled.Gate };
        var part = new Option<Part>("--part") { Description = "HeldOut is a fifth of the texts; All cross-validates.", DefaultValueFactory = _ => Part.HeldOut };
        var k = new Option<int>("--k") { Description = "Experts in the top-k rows.", DefaultValueFactory = _ => new EnsembleOptions().K };
        var samples = new Option<int>("--samples") { Description = "Bootstrap samples.", DefaultValueFactory = _ => 1000 };
        Numbers.AtLeast(k, 1);
        Numbers.AtLeast(samples, 0);
        foreach (var option in new Option[] { gate, part, k, samples })
            command.Options.Add(option);
        command.SetAction((arguments, cancellationToken) => Faults.ReportAsync(async () =>
        {
            var model = Path.Exists(arguments.GetValue(gate)) ? GateModel.Load(arguments.GetValue(gate)!, TextFile.Read) : null;
            var scores = await corpus.ScoreAsync(arguments, arguments.GetValue(part), terminal, cancellationToken);
            if (model is not null && model.Tokenizer != scores.Fingerprint)
            {
                var mismatch = $"'{arguments.GetValue(gate)}' was trained for another tokenizer than these experts use.";
                if (arguments.GetResult(gate) is { Implicit: false })
                    throw ToolException.Refused(mismatch);
                terminal.Say($"{mismatch} Evaluating without it.");
                model = null;
            }
            var rows = EvalRows.Make(scores.Table, ModelOf(scores, model, arguments.GetValue(part), cancellationToken), arguments.GetValue(k), corpus.Segment(arguments));
            Print(rows, scores.Table, arguments.GetValue(samples));
        }));
        return command;
    }

    /// <summary>The gate for a text, never one that has seen it.</summary>
    private static Func<int, GateModel>? ModelOf(ScoredCorpus scores, GateModel? file, Part part, CancellationToken cancellationToken)
    {
        if (part == Part.HeldOut)
            return file is null ? null : _ => file;
        if (part == Part.Train)
            return null;
        GateModel[] models = [.. Enumerable.Range(0, EvalText.Folds).Select(fold => Consoles.Error.Progress().Start(progress =>
            scores.Fit(fold, TrainingPlan.DefaultEpochs, progress.Bars(), cancellationToken).Model))];
        return text => models[scores.Table.Texts[text].Fold];
    }

    private static void Print(EvalRows rows, ScoreTable table, int samples)
    {
        var columns = table.Texts.Select(t => t.Domain).Distinct().Select(d => (Name: d, Bootstrap: new Perplexities(table.Texts, d, samples))).ToArray();
        var perplexities = Consoles.Table("perplexity [95 % interval]", columns.Select(c => $"{c.Name}\n{c.Bootstrap.Tokens:n0} tokens"));
        foreach (var row in rows.All)
            perplexities.AddRow([Markup.Escape(row.Name), .. columns.Select(c => Cell(c.Bootstrap.Perplexity(row.Sums), "f2"))]);
        Consoles.Out.Write(perplexities);
        var ratios = Consoles.Table("ratio of perplexities, paired", columns.Select(c => c.Name));
        foreach (var (name, mixture, other) in rows.Pairs)
            ratios.AddRow([name, .. columns.Select(c => Cell(c.Bootstrap.Ratio(mixture.Sums, other(c.Name).Sums), "f3"))]);
        Consoles.Out.Write(ratios);
        Consoles.Out.Profile.Out.Writer.WriteLine(PerplexityNote);
    }

    private static string Cell(Estimate estimate, string format)
    {
        var culture = CultureInfo.InvariantCulture;
        return Markup.Escape($"{estimate.Value.ToString(format, culture)} [{estimate.Low.ToString(format, culture)}, {estimate.High.ToString(format, culture)}]");
    }
}
