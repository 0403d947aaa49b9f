using System.Numerics;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// Keeps the answer's place in its prediction, and guesses what follows there. While both agree, a token costs a comparison.
/// After an edit it takes the place that ends most like the text, and prefers those just behind the one where the answer left.
/// </summary>
internal sealed class PredictionCursor(ReadOnlyMemory<int> prediction)
{
    /// <summary>In each direction, so many places are compared that match one token, then as many further ones for two, four and eight.</summary>
    private const int PerLength = 8, Lengths = 4;

    private const int Compared = 32;

    /// <summary>A match of so many tokens is no accident.</summary>
    private const int Sure = 8;

    /// <summary>Most edits insert or delete fewer tokens.</summary>
    private const int Near = 24;

    /// <summary>The kinds of tokens for a near place; as many follow for a far one.</summary>
    private const int NearKinds = 5;

    /// <summary>The token that comes next, and how many before it match.</summary>
    private int _next, _run;

    /// <summary>Behind the last sure match: the place in the prediction, and the answer's length.</summary>
    private int _anchor, _anchoredAt;

    private int _followed;
    private bool _isLost;

    /// <summary>Behind a match of up to 1 token, of 2 or 3, and so on by powers of two.</summary>
    public static (double Chance, double Tries)[] Priors { get; } =
        [(0.75, 4), (0.9, 8), (0.98, 40), (0.995, 100), (0.995, 200), (0.2, 4), (0.5, 4), (0.85, 8), (0.98, 40), (0.995, 100)];

    public bool IsSure => !_isLost && _run >= Sure;

    /// <summary>The prediction goes on, and the answer has matched it within the last few tokens or has only begun.</summary>
    public bool IsNear => _followed - _anchoredAt < Near && _anchor < prediction.Length;

    public void Guess(SessionText text, int limit, ChanceGuess guess)
    {
        Follow(text);
        if (_followed > 0 && !IsSure)
            Find(text.Tokens);
        // In a text that has left its prediction for good, a token or two match all the time.
        if (_isLost || (!IsNear && _run <= 2))
            return;
        var tokens = prediction.Span[_next..];
        var first = IsSure || (IsNear && _next - _anchor is >= 0 and <= Near) ? 0 : NearKinds;
        for (var i = 0; i < Math.Min(limit, tokens.Length) && (uint)tokens[i] < text.Vocabulary.Size; i++)
            guess.Add(tokens[i], first + Math.Min(BitOperations.Log2((uint)(_run + i)), NearKinds - 1));
    }

    private void Follow(SessionText text)
    {
        // Tokens were taken back.
        if (text.Answered < _followed)
            (_followed, _anchoredAt, _isLost) = (text.Answered, text.Answered, true);
        for (var tokens = prediction.Span; _followed < text.Answered; _followed++)
        {
            _isLost |= _next == tokens.Length || tokens[_next] != text.Answer(_followed);
            if (_isLost)
                continue;
            (_next, _run) = (_next + 1, _run + 1);
            if (IsSure)
                (_anchor, _anchoredAt) = (_next, _followed + 1);
        }
    }

    private void Find(ReadOnlySpan<int> text)
    {
        var tokens = prediction.Span;
        var most = _isLost ? 0 : Weight(_next, _run);
        // The first places that end behind the anchor, then the last ones that do not.
        for (var (count, end) = (0, _anchor); count < PerLength * Lengths; count++)
        {
            var tail = Tail(text, count);
            var from = Math.Max(0, end + 1 - tail.Length);
            if (tokens[from..].IndexOf(tail) is not (>= 0 and var found))
                break;
            Compare(text, end = from + found + tail.Length, ref most);
        }
        for (var (count, end) = (0, _anchor + 1); count < PerLength * Lengths; count++)
        {
            var tail = Tail(text, count);
            if (tokens[..(end - 1)].LastIndexOf(tail) is not (>= 0 and var found))
                break;
            Compare(text, end = found + tail.Length, ref most);
        }
    }

    private static ReadOnlySpan<int> Tail(ReadOnlySpan<int> text, int count) => text[^Math.Min(text.Length, 1 << (count / PerLength))..];

    private void Compare(ReadOnlySpan<int> text, int next, ref double most)
    {
        var tokens = prediction.Span;
        var run = 0;
        while (run < Math.Min(Compared, Math.Min(next, text.Length)) && tokens[next - run - 1] == text[^(run + 1)])
            run++;
        if (next < tokens.Length && Weight(next, run) is var weight && weight > most)
            (most, _next, _run, _isLost) = (weight, next, run, false);
    }

    /// <summary>Answers seldom go back, so the way back counts fourfold.</summary>
    private double Weight(int next, int run) => (double)run * run * run / (Sure + (next >= _anchor ? next - _anchor : 4.0 * (_anchor - next)));
}
