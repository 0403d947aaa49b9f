using System.CommandLine;
using System.Globalization;
using Mesh.Evaluation.Perplexity;
using Mesh.Evaluation.Questions;
using Mesh.Inference;
using Mesh.Platform.Catalog;
using Mesh.Serving.Grading;
using Mesh.Templates.Refusals;
using Mesh.Tool.Eval;
using Mesh.Tool.Texts;
using Mesh.Training.Gates;
using Mesh.Training.Questions;
using Spectre.Console;

namespace Mesh.Tool.Training;

/// <summary>
/// <c>mesh train gate</c>: fits the learned gate on four texts of five and measures it on those it has not seen. One that is not better there than the evidence
/// alone is not written. With <c>--questions</c> it is <see cref="QuestionTraining"/>.
/// </summary>
internal static class TrainVerb
{
    public static Command Create(Terminal terminal) => new("train", "Train a part of the mesh.") { Gate(terminal) };

    private static Command Gate(Terminal terminal)
    {
        var command = new Verb(
            "gate", "Train a gate on texts or questions.",
            "mesh train gate\nmesh train gate --models experts.json --questions questions.jsonl --out gate.json");
        var corpus = new CorpusOptions(command);
        var output = new Option<string>("--out") { Description = "Gate file to write. Default: models/gate.json in your own folder of models, else .mesh/gate.json." };
        var epochs = new Option<int>("--epochs") { Description = "Passes over the texts.", DefaultValueFactory = _ => TrainingPlan.DefaultEpochs };
        var force = new Option<bool>("--force") { Description = "Write even if no better than evidence alone." };
        var questions = new Option<string?>("--questions") { Description = "Train on JSONL of {\"domain\", \"question\"} instead." };
        var reader = new Option<string?>("--reader") { Description = "Expert that reads them. Default: the one without adapters." };
        Numbers.AtLeast(epochs, 1);
        foreach (var option in new Option[] { output, epochs, force, questions, reader })
            command.Options.Add(option);
        command.SetAction((arguments, cancellationToken) => arguments.GetValue(questions) is { } file ? Faults.ReportAsync(terminal.Error, async () =>
        {
            if (corpus.TextOptions.Concat([epochs, force]).FirstOrDefault(option => IsGiven(arguments, option)) is { } other)
                throw ToolException.Usage($"{other.Name} cannot be used with --questions.");
            // The default is the gate of the experts that ship.
            var path = IsGiven(arguments, output) ? Path.GetFullPath(arguments.GetValue(output)!) : throw ToolException.Usage("--questions requires --out.");
            if (Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(path)))
                throw ToolException.Usage($"--out must name a file in a folder that exists, not '{path}'.");
            try
            {
                var members = Members.Of(corpus.Experts(arguments, terminal), arguments.GetValue(reader));
                await TrainOnAsync(terminal, members, Files.Read(() => QuestionFile.ForGate(file)), path, cancellationToken);
                return ExitCode.Ok;
            }
            catch (Exception fault) when (fault is CatalogException or ModelLoadException or TemplateException)
            {
                throw ToolException.Refused(fault.Message);
            }
        }) : Faults.ReportAsync(async () =>
        {
            if (IsGiven(arguments, reader))
                throw ToolException.Usage("--reader requires --questions.");
            var scores = await corpus.ScoreAsync(arguments, Part.All, terminal, cancellationToken);
            var (model, plan) = Consoles.Error.Progress().Start(progress =>
                scores.Fit(EvalTexts.HeldOut, arguments.GetValue(epochs), progress.Bars(), cancellationToken));
            var (heldOut, learned, evidence) = scores.Validate(model);
            var culture = CultureInfo.InvariantCulture;
            var line = string.Create(culture,
                $"{scores.Table.Texts.Count - heldOut} windows; on {heldOut} others {learned:f4} nats a token, the evidence alone {evidence:f4}");
            Consoles.Out.WriteLine(string.Create(culture, $"token decay {plan.TokenDecay}, evidence decay {plan.EvidenceDecay}, weight {model.EvidenceWeight:f2}, penalty {plan.Penalty}: trained on {line}"));
            if (learned >= evidence && !arguments.GetValue(force))
                throw ToolException.Refused("The gate is no better than the evidence alone and was not written. Use --force to write it.");
            var path = Path.GetFullPath(arguments.GetValue(output) ?? Bundled.GateToWrite);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            model.Save(path, line);
            terminal.Say($"{EvalVerb.PerplexityNote}");
            Consoles.Out.WriteLine($"Written: {path}");
        }));
        return command;
    }

    private static async Task TrainOnAsync(
        Terminal terminal, Members members, LabelledQuestion[] questions, string path, CancellationToken cancellationToken)
    {
        CaseWarning.Say(terminal, questions.Select(q => q.Domain).Concat(members.Names));
        members.Check(questions);
        if (questions.Select(q => q.Domain).Distinct().Except(members.Names).Order(StringComparer.Ordinal).ToArray() is [_, ..] others)
            terminal.Say($"No expert is named after {string.Join(", ", others)}: these questions go to the reader, {members.Reader.Id}.");
        var training = new QuestionTraining(members, questions);
        var fit = await terminal.Error.Progress().WithRemainingTime().StartAsync(progress => training.RunAsync(progress.Bars(), cancellationToken));
        Print(terminal, members, training.Ordered, [.. training.HeldOut.Zip(fit.Verdicts)]);
        if (fit.Model.Question!.Profile!.Messages is null)
            terminal.Say($"{members.Reader.Id} cannot tell follow-ups from new questions, so only question marks will part a message.");
        var right = fit.Verdicts.Count(v => v.IsRight);
        var line = FormattableString.Invariant(
            $"{questions.Length} questions with penalty {fit.Penalty}; of {fit.Verdicts.Count} that were held out first, {right} went to the right expert");
        fit.Model.Save(path, line);
        terminal.Print($"Trained on {line}.");
        terminal.Print($"Written: {path}");
    }

    private static void Print(
        Terminal terminal, Members members, LabelledQuestion[] all, (LabelledQuestion Question, QuestionVerdict Verdict)[] heldOut)
    {
        var table = Consoles.Table("domain", ["expert", "questions", "held out", "right expert", "one expert alone"]);
        foreach (var (domain, count) in all.CountBy(q => q.Domain))
        {
            var verdicts = heldOut.Where(q => q.Question.Domain == domain).Select(q => q.Verdict).ToArray();
            table.AddRow(Plain.Markup(domain), members.Names[members.NumberOf(domain)], $"{count}", $"{verdicts.Length}",
                Share(v => v.IsRight), Share(v => v.IsSure));

            string Share(Func<QuestionVerdict, bool> holds) =>
                verdicts.Length == 0 ? "-" : FormattableString.Invariant($"{100.0 * verdicts.Count(holds) / verdicts.Length:f1} %");
        }
        terminal.Out.Write(table);
    }

    private static bool IsGiven(ParseResult arguments, Option option) => arguments.GetResult(option) is { Implicit: false };
}
