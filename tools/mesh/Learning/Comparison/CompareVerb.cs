using System.CommandLine;
using System.Globalization;
using Mesh.Ensemble.Gating;
using Mesh.Evaluation.Comparison;
using Mesh.Evaluation.Questions;
using Mesh.Inference;
using Mesh.Learning.Comparison;
using Mesh.Platform.Catalog;
using Mesh.Statistics;
using Mesh.Templates.Refusals;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Learning.Comparison;

/// <summary><c>mesh learn compare</c>: every way to learn from feedback on the same traffic, replayed from the table of <c>mesh learn table</c>.</summary>
internal static class CompareVerb
{
    private const int MostSeeds = 1000;

    public static Command Create(Terminal terminal)
    {
        var path = Bundled.TableOption();
        var newExpert = new Option<string>("--new-expert") { Description = "Expert added halfway. Default: the last." };
        var noise = new Option<int[]>("--noise") { Description = "Percentages of wrong ratings.", AllowMultipleArgumentsPerToken = true, DefaultValueFactory = _ => [0, 10, 30] };
        var answers = new Option<int>("--answers") { Description = "Rated answers per half.", DefaultValueFactory = _ => 100 };
        var thumbs = new Option<Thumbs>("--ratings", "--thumbs") { Description = "Which ratings users give.", DefaultValueFactory = _ => Thumbs.Both };
        var tied = new Option<bool>("--tied") { Description = "The new expert ties with the best old one." };
        var seeds = new Option<int>("--seeds") { Description = $"Replays, 5 to {MostSeeds}.", DefaultValueFactory = _ => 20 };
        var quick = new Option<bool>("--quick") { Description = "Skip the slow methods." };
        var reader = new Option<string>("--reader") { Description = "GGUF file; also learn from its hidden states." };
        var cache = Bundled.CacheOption("State");
        Numbers.AtLeast(answers, 0);
        var verb = new Verb(
            "compare", "Compare learning methods on replayed traffic.",
            "mesh learn compare --new-expert unix --noise 10 --tied")
        {
            path, newExpert, noise, answers, thumbs, tied, seeds, quick, reader, cache,
        };
        verb.Does(terminal, async (arguments, cancellationToken) =>
        {
            if (arguments.GetValue(noise)!.Any(percent => percent is < 0 or > 100))
                throw ToolException.Usage("--noise must be 0 to 100.");
            if (arguments.GetValue(seeds) is < 5 or > MostSeeds)
                throw ToolException.Usage($"--seeds must be 5 to {MostSeeds}.");
            if (!Enum.IsDefined(arguments.GetValue(thumbs)))
                throw ToolException.Usage("--ratings must be both, down or up.");
            var table = Checked(() => AnswerTable.Load(arguments.GetValue(path)!));
            var expert = arguments.GetValue(newExpert) ?? table.Experts[^1];
            var domain = Checked(() => table.DomainOf(expert));
            var traffic = new Traffic(expert) { Answers = arguments.GetValue(answers), Thumbs = arguments.GetValue(thumbs), TiedDomain = arguments.GetValue(tied) ? domain : null };
            var states = arguments.GetValue(reader) is { } model ? await ReadAsync(terminal, model, table, arguments.GetValue(cache), cancellationToken) : null;
            var contenders = Contenders.Of(arguments.GetValue(quick), hasStates: states is not null);
            foreach (var percent in arguments.GetValue(noise)!)
            {
                var (replay, outcomes) = (Checked(() => new Replay(table, traffic with { Noise = percent / 100.0 }, states)), new OrderedDictionary<Contender, Outcome>());
                foreach (var contender in contenders)
                    outcomes[contender] = await replay.RunAsync(contender, [.. Enumerable.Range(1, arguments.GetValue(seeds))], cancellationToken);
                terminal.Out.Write(TableOf($"{percent} % wrong ratings", table, outcomes, expert, domain));
            }
            terminal.Print($"Per cent of the answers to questions that had no feedback, with 95 % intervals. Added halfway: the expert {expert} and the domain {table.NewDomain}.");
            terminal.Print("Gains, also those by domain, are paired differences from the same gate without feedback; for the evidence alone, from the trained gate.");
            var time = DecisionTime.Of(table, states, terminal.Clock);
            terminal.Print(string.Create(
                CultureInfo.InvariantCulture,
                $"A decision of the regression among {table.Experts.Length} experts takes {time.Decision:f1} us, the embedding {time.Embedding:f1} us more."));
            return ExitCode.Ok;
        });
        return verb;
    }

    internal static T Checked<T>(Func<T> make)
    {
        try
        {
            return make();
        }
        catch (Exception fault) when (fault is InvalidDataException or IOException or ArgumentException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    private static async Task<ReaderState[]> ReadAsync(Terminal terminal, string model, AnswerTable table, string? cache, CancellationToken cancellationToken)
    {
        try
        {
            if (ModelCatalog.Read(model, Environment.CurrentDirectory) is not [var spec] || ModelName.IsOfHub(spec.ModelPath))
                throw ToolException.Usage("--reader must name one local model.");
            return await terminal.Error.Progress().StartAsync(progress => QuestionStates.ReadAsync(
                spec, table.Rows.Select(row => row.Question), cache, progress.Bars()($"{spec.Id} reads", table.Rows.Length), cancellationToken));
        }
        catch (Exception fault) when (fault is CatalogException or ModelLoadException or TemplateException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw ToolException.Usage(fault.Message);
        }
    }

    private static Table TableOf(string title, AnswerTable table, OrderedDictionary<Contender, Outcome> outcomes, string expert, string domain)
    {
        var domains = table.Rows.Select(row => row.Domain).Distinct().Order(StringComparer.Ordinal).ToArray();
        var printed = Consoles.Table(title, ["right", "gain", "over regression", .. domains, $"{expert} leads in {domain}"]);
        foreach (var (contender, outcome) in outcomes)
        {
            var without = outcomes[contender.IsTrained || contender == Contenders.Evidence ? Contenders.Gate : Contenders.Evidence];
            printed.AddRow(
            [
                contender.Name, Cell(outcome.Right()), Gain(outcome, without, null), Gain(outcome, outcomes[Contenders.Regression], null),
                .. domains.Select(one => Gain(outcome, without, one)), Cell(outcome.Led(expert, domain)),
            ]);
        }
        return printed;
    }

    private static string Gain(Outcome outcome, Outcome other, string? domain) => outcome == other ? "" : Cell(outcome.Gain(other, domain), "+0.0;-0.0;0.0");

    internal static string Cell(Interval share, string format = "0.0") =>
        double.IsNaN(share.Half)
            ? "too few"
            : string.Create(CultureInfo.InvariantCulture, $"{(100 * share.Mean).ToString(format, CultureInfo.InvariantCulture)} ± {100 * share.Half:f1}");
}
