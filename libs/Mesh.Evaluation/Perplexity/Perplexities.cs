using Mesh.Statistics;
using Mesh.Training.Scores;

namespace Mesh.Evaluation.Perplexity;

/// <summary>
/// Perplexities in one domain, with bootstrap intervals. Pieces of one text are drawn together. A ratio is paired, so what is hard for both mixtures cancels.
/// </summary>
public sealed class Perplexities(IReadOnlyList<EvalText> texts, string domain, int samples)
{
    private readonly (int Tokens, int[] Texts)[] _sources = [.. texts.Select((text, number) => (text, number)).Where(t => t.text.Domain == domain).GroupBy(t => t.text.Source)
        .Select(g => (g.Sum(t => t.text.Scored), g.Select(t => t.number).ToArray()))];

    /// <summary>Scored tokens of the domain.</summary>
    public int Tokens => _sources.Sum(s => s.Tokens);

    public int Sources => _sources.Length;

    /// <param name="sums">Log-likelihood of every text of the table, in nats.</param>
    public Estimate Perplexity(double[] sums) => Over(sums, null);

    /// <summary>Perplexity of one over perplexity of the other: below 1 the first is better.</summary>
    public Estimate Ratio(double[] sums, double[] others) => Over(sums, others);

    private Estimate Over(double[] sums, double[]? others)
    {
        var logs = _sources.Select(s => s.Texts.Sum(t => others is null ? -sums[t] : others[t] - sums[t])).ToArray();
        var result = Bootstrap.Of(logs.Length, samples, drawn =>
        {
            var (log, tokens) = (0.0, 0L);
            for (var source = 0; source < drawn.Length; source++)
                (log, tokens) = (log + drawn[source] * logs[source], tokens + (long)drawn[source] * _sources[source].Tokens);
            return Math.Exp(log / tokens);
        });
        return new(result.Mean, result.Low, result.High);
    }
}
