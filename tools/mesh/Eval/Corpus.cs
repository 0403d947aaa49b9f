using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;
using Mesh.Hub;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Catalog;
using Mesh.Tool.Texts;
using Mesh.Training.Gates;
using Mesh.Training.Scores;
using Spectre.Console;

namespace Mesh.Tool.Eval;

/// <summary>The options that measuring and training share, and what they ask for: experts, texts and the scores that the former gave to the latter.</summary>
internal sealed class Corpus
{
    private readonly Option<string> _models = Bundled.ModelsOption();
    private readonly Option<string> _texts = new("--texts")
    {
        Description = "JSONL file or folder of {\"domain\", \"text\"}.",
        DefaultValueFactory = _ => Bundled.Texts,
    };
    private readonly Option<int> _window = new("--window") { Description = "Tokens per window.", DefaultValueFactory = _ => 256 };
    private readonly Option<int> _segment = new("--segment") { Description = "Tokens between domain switches.", DefaultValueFactory = _ => 64 };
    private readonly Option<int> _limit = new("--limit") { Description = "Maximum texts per domain and fold; 0: all.", DefaultValueFactory = _ => 0 };
    private readonly Option<string> _cache = new("--cache") { Description = "Score cache folder; empty: none.", DefaultValueFactory = _ => Path.Combine(".mesh", "eval") };

    public Corpus(Command command)
    {
        Numbers.AtLeast(_window, 16);
        Numbers.AtLeast(_segment, 1);
        Numbers.AtLeast(_limit, 0);
        foreach (var option in new Option[] { _models, _texts, _window, _segment, _limit, _cache })
            command.Options.Add(option);
    }

    public int Segment(ParseResult arguments) => arguments.GetValue(_segment);

    /// <summary>Those that say which texts are read, and how.</summary>
    public IEnumerable<Option> TextOptions => [_texts, _window, _segment, _limit, _cache];

    /// <exception cref="CatalogException">An entry is wrong, or its model is not on this machine.</exception>
    public IReadOnlyList<ExpertSpec> Experts(ParseResult arguments, Terminal terminal) =>
        Relatives.OfFirst(LocalExperts.Read(arguments.GetValue(_models)!, Environment.CurrentDirectory, Environment.GetEnvironmentVariable), terminal);

    /// <param name="Fingerprint">Of the experts' common tokenizer.</param>
    internal sealed record Scores(ScoreTable Table, string Fingerprint, int VocabularySize);

    /// <exception cref="ToolException">Something the user named is not there or does not fit; the message says what.</exception>
    public async Task<Scores> ScoreAsync(ParseResult arguments, Part part, Terminal terminal, CancellationToken cancellationToken)
    {
        try
        {
            var specs = Experts(arguments, terminal);
            using var tokenizer = ModelTokenizer.Load(specs[0].ModelPath);
            var texts = Texts(arguments, part, tokenizer, terminal);
            var cache = arguments.GetValue(_cache) is { Length: > 0 } folder ? Path.GetFullPath(folder) : null;
            var table = await ReadAsync(new(cache), specs, texts, terminal.Error, cancellationToken);
            return new(table, tokenizer.Fingerprint, tokenizer.VocabularySize);
        }
        catch (Exception fault) when (fault is CatalogException or ModelLoadException or IOException or UnauthorizedAccessException)
        {
            throw ToolException.Refused(fault.Message);
        }
    }

    /// <summary>Trains a gate, with progress on standard error.</summary>
    public static (GateModel Model, TrainingPlan Plan) Fit(Scores scores, int heldOut, int epochs, CancellationToken cancellationToken) =>
        Consoles.Error.Progress().Start(progress =>
        {
            var task = progress.AddTask($"Training a gate without fold {heldOut + 1} of {EvalText.Folds}", maxValue: GateSearch.Settings);
            return GateSearch.Run(scores.Table, heldOut, epochs, scores.Fingerprint, scores.VocabularySize, () => task.Increment(1), cancellationToken);
        });

    /// <summary>The texts themselves, then those that switch, made from each fold on its own.</summary>
    private IReadOnlyList<EvalText> Texts(ParseResult arguments, Part part, ModelTokenizer tokenizer, Terminal terminal)
    {
        var (window, segment) = (arguments.GetValue(_window), arguments.GetValue(_segment));
        var all = EvalTexts.Read(arguments.GetValue(_texts)!);
        Names.WarnOfCase(terminal, all.Select(text => text.Domain));
        var made = new List<EvalText>();
        foreach (var fold in Enumerable.Range(0, EvalText.Folds).Where(f => part == Part.All || (f == EvalTexts.HeldOut) == (part == Part.HeldOut)))
        {
            var texts = EvalTexts.Cut(all, tokenizer, window, fold, arguments.GetValue(_limit));
            made.AddRange(texts);
            made.AddRange(EvalTexts.Switch(texts, segment, window, seed: 1 + fold));
        }
        return made.Count > 0 ? made
            : throw ToolException.Refused($"'{arguments.GetValue(_texts)}' has no text that is long enough. A text needs at least {EvalTexts.LeastTokens} tokens.");
    }

    private static async Task<ScoreTable> ReadAsync(Scorer scorer, IReadOnlyList<ExpertSpec> specs, IReadOnlyList<EvalText> texts, IAnsiConsole console, CancellationToken cancellationToken)
    {
        ScoreTable? table = null;
        var tokens = texts.Sum(t => t.Tokens.Length);
        await console.Progress().Columns(new TaskDescriptionColumn(), new ProgressBarColumn(), new PercentageColumn(), new RemainingTimeColumn()).StartAsync(async progress =>
        {
            var tasks = specs.ToDictionary(s => s.Id.Value, s => progress.AddTask($"{s.Id}: scoring {tokens:n0} tokens", maxValue: tokens));
            table = await scorer.RunAsync(specs, texts, (expert, more) => tasks[expert].Increment(more), cancellationToken);
        });
        return table!;
    }
}
