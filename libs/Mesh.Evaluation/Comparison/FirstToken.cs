using Mesh.Contracts.Experts;
using Mesh.Ensemble.Gating;

namespace Mesh.Evaluation.Comparison;

/// <summary>What a gate says when the experts have read a prompt, as in the token loop: each token counts against the experts' mean probability of it.</summary>
internal static class FirstToken
{
    /// <param name="gate">A new one.</param>
    /// <param name="replies">One for each expert.</param>
    /// <returns>One score for each expert, in nats, to two places.</returns>
    public static float[] Scores(IGate gate, IReadOnlyList<string> experts, Exchange exchange, IReadOnlyList<Reply> replies)
    {
        foreach (var expert in experts)
            gate.Add(ExpertId.Parse(expert));
        for (var position = 0; position < exchange.Prompt; position++)
        {
            gate.Advance(exchange.Text.Tokens[position]);
            if (position - exchange.Text.Unscored is not (>= 0 and var at))
                continue;
            var mixture = Math.Log(replies.Average(reply => Math.Exp(reply.Scores[at])));
            for (var i = 0; i < experts.Count; i++)
                gate.Observe(i, age: 0, replies[i].Scores[at] - mixture);
        }
        return [.. experts.Select((_, i) => Rounded(gate.Score(i)))];
    }

    /// <inheritdoc cref="Scores"/>
    public static float[] Priors(GateModel model, IReadOnlyList<string> experts, Exchange exchange)
    {
        var prior = new LearnedPrior(model);
        foreach (var token in exchange.Text.Tokens.AsSpan(0, exchange.Prompt))
            prior.Advance(token);
        return [.. experts.Select(expert => Rounded(prior.Score(prior.ColumnOf(expert))))];
    }

    private static float Rounded(double nats) => (float)Math.Round(nats, 2);
}
