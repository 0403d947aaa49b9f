using Mesh.Contracts.Steps;
using Mesh.Sampling;

namespace Mesh.Bench.Mix;

/// <summary>How far away an expert is, and how fast.</summary>
internal readonly record struct Place(int RoundTripMilliseconds, double DecodeMilliseconds);

/// <summary>
/// Which voters would have guessed each token: their own draw with the router's noise is the token that was drawn. It is computed from their
/// distributions, whatever the token loop did. Nothing waits for the guess of an answer's last token, so that one is left out.
/// </summary>
internal sealed class Guesses(Voters voters, IEnumerable<TimedAnswer> answers)
{
    /// <summary>By answer, token and voter.</summary>
    private readonly bool[][][] _areRight = [.. answers.Select(answer => Of(voters, answer))];

    /// <summary>The share of tokens that all voters guess rightly.</summary>
    public double Agreement => _areRight.SelectMany(tokens => tokens).Average(token => token.Contains(false) ? 0 : 1);

    /// <summary>
    /// Tokens a second if every voter decodes without a pause, and a wrong one begins again a round trip after the draw.
    /// For equal places that is 1 / (decode + round trip x (1 - agreement)).
    /// </summary>
    public double Limit(IReadOnlyList<Place> places)
    {
        var milliseconds = 0.0;
        foreach (var answer in _areRight)
        {
            var (arrivals, drawnAt) = (new double[places.Count], 0.0);
            foreach (var isRight in answer)
            {
                for (var i = 0; i < places.Count; i++)
                    arrivals[i] = (isRight[i] ? arrivals[i] : drawnAt + places[i].RoundTripMilliseconds) + places[i].DecodeMilliseconds;
                drawnAt = arrivals.Max();
            }
            milliseconds += drawnAt;
        }
        return 1000 * _areRight.Sum(answer => answer.Length) / milliseconds;
    }

    private static bool[][] Of(Voters voters, TimedAnswer answer)
    {
        var sampler = new Sampler(answer.Request.Sampling, answer.Request.Prompt.Span, seed: 0);
        var (rounded, mixture) = (new SparseDistribution(), new Mixture(voters.All[0].Card.VocabularySize));
        return [.. Enumerable.Range(0, answer.Counted).Select(index => Array.ConvertAll(voters.All, model =>
        {
            var text = answer.Before(index);
            SparseCodec.Round(model.Recording.After(text), rounded);
            mixture.Mix([rounded], [1f], MixMode.Arithmetic);
            sampler.Prepare(mixture);
            return sampler.Draw(sampler.Key(epoch: 0), text.Length) == answer.Tokens[index].Token;
        }))];
    }
}
