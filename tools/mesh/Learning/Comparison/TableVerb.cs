using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Evaluation.Comparison;
using Mesh.Evaluation.Models;
using Mesh.Evaluation.Questions;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Learning.Comparison;
using Mesh.Platform.Catalog;
using Mesh.Platform.Entries;
using Mesh.Serving.Grading;
using Mesh.Templates.Refusals;
using Mesh.Tool.Texts;
using Mesh.Training.Scores;
using Spectre.Console;

namespace Mesh.Tool.Learning.Comparison;

/// <summary><c>mesh learn table</c>: the table that <c>mesh learn compare</c> replays.</summary>
internal static class TableVerb
{
    public static Command Create(Terminal terminal)
    {
        var models = Bundled.ModelsOption();
        var questions = new Option<string>("--questions") { Description = "JSONL of {\"domain\", \"question\", \"accept\"}.", Required = true };
        var newDomain = new Option<string>("--new-domain") { Description = "Domain left out of gate training.", Required = true };
        var output = new Option<string>("--out") { Description = "Table to write.", Required = true };
        var tokens = new Option<int>("--tokens") { Description = "Maximum tokens per answer.", DefaultValueFactory = _ => 28 };
        var cache = Bundled.CacheOption("Answer");
        Numbers.AtLeast(tokens, 1);
        var verb = new Verb(
            "table", "Record which experts answer which questions correctly.",
            "mesh learn table --questions bench/learning/questions.jsonl --new-domain capitals --out table.json")
        { models, questions, newDomain, output, tokens, cache };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            try
            {
                var (path, domain) = (Path.GetFullPath(arguments.GetValue(output)!), Names.Of(arguments.GetValue(newDomain)!));
                if (Directory.Exists(path) || !Directory.Exists(Path.GetDirectoryName(path)))
                    throw ToolException.Usage($"--out: '{path}' must be a file in a folder that exists.");
                var (asked, specs) = (Questions(terminal, arguments.GetValue(questions)!, domain), Experts(arguments.GetValue(models)!, terminal));
                using var tokenizer = ModelTokenizer.Load(specs[0].ModelPath, specs[0].ChatTemplate);
                foreach (var spec in specs.Skip(1))
                    CheckTokenizer(spec, tokenizer);
                var table = await terminal.Error.Progress().StartAsync(progress =>
                    new TableMaker(specs, tokenizer, asked, domain)
                        .RunAsync(arguments.GetValue(cache), arguments.GetValue(tokens), progress.Bars(), cancellationToken));
                table.Save(path);
                terminal.Out.Write(Summary(table));
                terminal.Print($"Written: {path}");
                return ExitCode.Ok;
            }
            catch (Exception fault) when (fault is CatalogException or ModelLoadException or TemplateException or InvalidDataException or IOException or ArgumentException)
            {
                throw ToolException.Usage(fault.Message);
            }
        });
        return verb;
    }

    private static LabelledQuestion[] Questions(Terminal terminal, string path, string newDomain)
    {
        var questions = QuestionFile.ForTable(Path.GetFullPath(path));
        CaseWarning.Say(terminal, questions.Select(question => question.Domain).Append(newDomain));
        if (!questions.Any(question => question.Domain == newDomain))
            throw ToolException.Usage($"--new-domain: '{path}' has no question of the domain '{newDomain}'.");
        return questions.Count(question => question.Domain != newDomain) >= EvalText.Folds
            ? questions
            : throw ToolException.Usage($"The gate needs {EvalText.Folds} or more questions of other domains than '{newDomain}'.");
    }

    private static IReadOnlyList<ExpertSpec> Experts(string models, Terminal terminal)
    {
        var specs = LocalModels.FirstFamily(LocalModels.Read(models), terminal.SayPlain);
        return specs.Count is >= 2 and <= AnswerTable.MostExperts ? specs
            : throw ToolException.Usage($"--models must name 2 to {AnswerTable.MostExperts} experts, not {specs.Count}.");
    }

    private static void CheckTokenizer(ExpertSpec spec, ModelTokenizer first)
    {
        using var own = ModelTokenizer.Load(spec.ModelPath);
        if (own.Fingerprint != first.Fingerprint)
            throw ToolException.Usage($"Expert '{spec.Id}' has another tokenizer than the first one. One gate cannot be trained for both.");
    }

    private static Table Summary(AnswerTable table)
    {
        var summary = Consoles.Table("right answers", table.Experts.Prepend("questions"));
        foreach (var domain in table.Rows.GroupBy(row => row.Domain).OrderBy(domain => domain.Key, StringComparer.Ordinal))
            summary.AddRow([Markup.Escape(domain.Key), $"{domain.Count()}", .. table.Experts.Select((_, i) => $"{domain.Sum(row => row.Right[i])}")]);
        return summary;
    }
}
