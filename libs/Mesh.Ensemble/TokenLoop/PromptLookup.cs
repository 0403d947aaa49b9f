using Mesh.Contracts.Images;
using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Drafts what followed the newest tokens where they stood earlier in the prompt or the answer (Saxena, "Prompt Lookup Decoding", 2023).
/// Each token gets a chance from its <see cref="MatchVote"/>. A session corrects these chances by how often its guesses were right, sent or
/// not: so free writing pays next to nothing.
/// </summary>
internal sealed class PromptLookup
{
    /// <summary>How far one wrong forecast moves the log-odds of the session's later ones.</summary>
    private const double LearningRate = 0.15;

    /// <summary>A long copy goes on: each right guess since the last wrong one adds this to the log-odds, up to a limit.</summary>
    private const double RunOdds = 0.02, MaxRunOdds = 2;

    /// <summary>The log-odds that the last draft goes on behind the token that did not fit.</summary>
    private const double RestOdds = -1;

    /// <summary>A guess ends where it is right less often than this.</summary>
    private const double MinChance = 0.02;

    private readonly TextMatches _matches = new();
    private readonly int[] _guess = new int[StepLimits.Drafts];
    private readonly double[] _chances = new double[StepLimits.Drafts];
    private int _count, _run;
    private double _correction;

    /// <summary>How many tokens of the last guess are right on average.</summary>
    public double Promise { get; private set; }

    /// <summary>The tokens that are worth sending; valid until the next call.</summary>
    /// <param name="rest">What was left of the last draft behind the token that did not fit: the guess where nothing matches.</param>
    /// <param name="limit">Most tokens.</param>
    /// <param name="goesOn">The chance that a round goes on behind a right draft, 0 to 1.</param>
    public ReadOnlySpan<int> Guess(ReadOnlySpan<int> text, ReadOnlySpan<int> rest, int limit, RoundCosts costs, double goesOn = 1)
    {
        _matches.Find(text);
        limit = _matches.IsEmpty ? Math.Min(rest.Length, limit) : limit;
        (_count, Promise) = (0, 0);
        for (var allRight = 1.0; _count < limit && allRight >= MinChance; _count++)
        {
            (_guess[_count], var odds) = _matches.IsEmpty ? (rest[_count], RestOdds + Math.Log(1 + _count)) : Next(text);
            _chances[_count] = 1 / (1 + Math.Exp(-odds - _correction - Math.Min(RunOdds * _run, MaxRunOdds)));
            Promise += allRight *= _chances[_count];
        }
        _count = ImageCells.Start(_guess.AsSpan(0, _count));
        Span<double> chances = stackalloc double[_count];
        for (var i = 0; i < _count; i++)
            chances[i] = goesOn * _chances[i];
        return _guess.AsSpan(0, costs.BestCount(chances));
    }

    /// <summary>The tokens that were drawn since the last guess, sent or not.</summary>
    public void Learn(ReadOnlySpan<int> drawn)
    {
        for (var i = 0; i < Math.Min(_count, drawn.Length) && (i == 0 || drawn[i - 1] == _guess[i - 1]); i++)
        {
            var isRight = drawn[i] == _guess[i];
            _correction += LearningRate * ((isRight ? 1 : 0) - _chances[i]);
            _run = isRight ? _run + 1 : 0;
        }
        _count = 0;
    }

    /// <remarks>The factors are a logistic regression on recorded sessions of coding and support agents.</remarks>
    private (int Token, double LogOdds) Next(ReadOnlySpan<int> text)
    {
        var vote = _matches.Vote(text, _guess.AsSpan(0, _count));
        return (vote.Token, -2.85 + 0.45 * Math.Log(vote.Length * vote.Alike) + 3.6 * vote.Share - 1.45 / vote.Places);
    }
}
