using Mesh.Contracts.Experts;
using Mesh.Ensemble;
using Mesh.Ensemble.Gating;
using Mesh.Evaluation.Models;
using Mesh.Inference.Tokenizer;
using Mesh.Learning.Comparison;
using Mesh.Platform.Status;
using Mesh.Serving.Grading;
using Mesh.Training.Gates;
using Mesh.Training.Scores;

namespace Mesh.Evaluation.Comparison;

/// <summary>Makes an <see cref="AnswerTable"/>: the experts answer one by one. Then it trains gates, as <c>mesh train gate</c> does.</summary>
public sealed class TableMaker(IReadOnlyList<ExpertSpec> specs, ModelTokenizer tokenizer, LabelledQuestion[] questions, string newDomain)
{
    private readonly string[] _experts = [.. specs.Select(spec => spec.Id.Value)];
    private readonly Exchange[] _exchanges = [.. questions.Select((question, number) => ExchangeOf(tokenizer, question, number))];

    /// <param name="cache">See <see cref="LocalHarness"/>.</param>
    /// <param name="tokens">Most tokens of a reply.</param>
    public async Task<AnswerTable> RunAsync(string? cache, int tokens, BeginProgress progress, CancellationToken cancellationToken)
    {
        var (answerer, columns) = (new Answerer(tokenizer, tokens, _exchanges), new List<Reply[]>());
        foreach (var spec in specs)
        {
            var bar = progress($"{spec.Id} answers", questions.Length);
            columns.Add(await answerer.RunAsync(spec, new(cache), () => bar(1), cancellationToken));
        }
        var fitting = progress("Training gates", specs.Count * EvalText.Folds * GateSearch.Settings);
        var gates = _experts.Select((_, late) => GatesWithout(late, columns, () => fitting(1), cancellationToken)).ToArray();
        return new(_experts, newDomain, [.. questions.Select((_, number) => RowOf(number, [.. columns.Select(column => column[number])], gates))]);
    }

    private static Exchange ExchangeOf(ModelTokenizer tokenizer, LabelledQuestion question, int number)
    {
        var prompt = tokenizer.EncodeChat([new("user", question.Question)]);
        int[] end = tokenizer.End < 0 ? [] : [tokenizer.End];
        int[] tokens = [.. prompt, .. tokenizer.Encode(question.Answer ?? question.Accept[0]), .. end];
        return new(new(question.Domain, number, number % EvalText.Folds, tokens, Unscored: 1), prompt.Length);
    }

    /// <summary>One gate for each fold, which has seen neither that fold, nor the new domain, nor the late expert.</summary>
    private GateModel[] GatesWithout(int late, List<Reply[]> columns, Action tried, CancellationToken cancellationToken)
    {
        var early = Enumerable.Range(0, _experts.Length).Where(expert => expert != late).ToArray();
        var table = new ScoreTable([.. early.Select(expert => _experts[expert])], [.. _exchanges.Select(e => e.Text).Where(text => text.Domain != newDomain)]);
        foreach (var (row, text) in table.Texts.Index())
            foreach (var (column, expert) in early.Index())
                columns[expert][text.Source].Scores.CopyTo(table.Of(row, column), 0);
        return [.. Enumerable.Range(0, EvalText.Folds).Select(fold =>
            GateSearch.Run(table, fold, TrainingPlan.DefaultEpochs, tokenizer.Fingerprint, tokenizer.VocabularySize, tried, cancellationToken).Model)];
    }

    private AnswerRow RowOf(int number, Reply[] replies, GateModel[][] gates)
    {
        var (question, exchange, options) = (questions[number], _exchanges[number], new EnsembleOptions());
        return new(
            question.Domain, question.Question, [.. replies.Select(reply => question.IsRight(reply.Text) ? 1 : 0)],
            FirstToken.Scores(new EvidenceGate(options.EvidenceDecay, options.EvidenceWeight), _experts, exchange, replies),
            [.. gates.Select(folds => folds[exchange.Text.Fold]).Select(model =>
                new GateScores(FirstToken.Priors(model, _experts, exchange), FirstToken.Scores(new LearnedGate(model), _experts, exchange, replies)))]);
    }
}
