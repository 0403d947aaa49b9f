using Mesh.Bench.Distance;
using Mesh.Ensemble.TokenLoop;

namespace Mesh.Bench.Mix;

/// <summary>The tokens of an answer, and when each came.</summary>
internal sealed record TimedAnswer(GenerationRequest Request, TokenEvent[] Tokens, TimeSpan[] Times)
{
    /// <summary>The first token is not counted, because it waits for the prompt.</summary>
    public int Counted => Tokens.Length - 1;

    public TimeSpan Elapsed => Times[^1] - Times[0];

    public static async Task<TimedAnswer> OfAsync(ITokenLoop loop, GenerationRequest request)
    {
        var (tokens, times) = (new List<TokenEvent>(), new List<TimeSpan>());
        await foreach (var token in loop.RunAsync(request))
        {
            tokens.Add(token);
            times.Add(Pacer.Now);
        }
        return new(request, [.. tokens], [.. times]);
    }

    /// <summary>Tokens a second.</summary>
    public static double RateOf(IReadOnlyCollection<TimedAnswer> answers) =>
        answers.Sum(answer => answer.Counted) / answers.Sum(answer => answer.Elapsed.TotalSeconds);

    /// <summary>The text that the token with this index follows.</summary>
    public int[] Before(int index) => [.. Request.Prompt.Span, .. Tokens.Take(index).Select(token => token.Token)];

    public TimedAnswer Take(int count) => new(Request, Tokens[..count], Times[..count]);
}
