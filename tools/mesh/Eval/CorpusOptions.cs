using System.CommandLine;
using Mesh.Contracts.Experts;
using Mesh.Evaluation.Models;
using Mesh.Evaluation.Perplexity;
using Mesh.Hub;
using Mesh.Inference;
using Mesh.Inference.Tokenizer;
using Mesh.Platform.Catalog;
using Mesh.Tool.Texts;
using Spectre.Console;

namespace Mesh.Tool.Eval;

/// <summary>The options that measuring and training share, and what they ask for: experts, texts and the scores that the former gave to the latter.</summary>
internal sealed class CorpusOptions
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
    private readonly Option<string> _cache = Bundled.CacheOption("Score");

    public CorpusOptions(Command command)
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
        LocalModels.FirstFamily(
            LocalExperts.Read(arguments.GetValue(_models)!, Environment.CurrentDirectory, Environment.GetEnvironmentVariable), terminal.SayPlain);

    /// <exception cref="ToolException">Something the user named is not there or does not fit; the message says what.</exception>
    public async Task<ScoredCorpus> ScoreAsync(ParseResult arguments, Part part, Terminal terminal, CancellationToken cancellationToken)
    {
        try
        {
            var (specs, path) = (Experts(arguments, terminal), arguments.GetValue(_texts)!);
            using var tokenizer = ModelTokenizer.Load(specs[0].ModelPath);
            var all = EvalTexts.Read(path);
            CaseWarning.Say(terminal, all.Select(text => text.Domain));
            var texts = EvalTexts.Windows(all, part, tokenizer, arguments.GetValue(_window), Segment(arguments), arguments.GetValue(_limit));
            if (texts.Count == 0)
                throw ToolException.Refused($"'{path}' has no text that is long enough. A text needs at least {EvalTexts.MinTokens} tokens.");
            var table = await terminal.Error.Progress().WithRemainingTime().StartAsync(progress =>
                new Scorer(arguments.GetValue(_cache)).RunAsync(specs, texts, progress.Bars(), cancellationToken));
            return new(table, tokenizer.Fingerprint, tokenizer.VocabularySize);
        }
        catch (Exception fault) when (fault is CatalogException or ModelLoadException or IOException or UnauthorizedAccessException)
        {
            throw ToolException.Refused(fault.Message);
        }
    }
}
