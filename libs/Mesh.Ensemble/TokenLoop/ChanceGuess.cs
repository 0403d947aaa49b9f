using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>A guess whose tokens are each of a kind. The session learns how often a token of each kind is right, if those before it are.</summary>
/// <param name="priors">For each kind, its first chance and how many tries that counts for.</param>
internal sealed class ChanceGuess(ReadOnlySpan<(double Chance, double Tries)> priors)
{
    /// <summary>Older tries fade once a kind has so many times those of its prior.</summary>
    private const double Memory = 4;

    private readonly Kind[] _kinds = Array.ConvertAll(priors.ToArray(), prior => new Kind(prior.Chance, prior.Tries, Memory * prior.Tries));
    private readonly int[] _tokens = new int[StepLimits.Drafts], _kindOf = new int[StepLimits.Drafts];
    private int _count;

    public ReadOnlySpan<int> Tokens => _tokens.AsSpan(0, _count);

    /// <summary>How many of its tokens are right on average, after <see cref="Worthwhile"/>.</summary>
    public double Promise { get; private set; }

    public void Clear() => _count = 0;

    public void Add(int token, int kind) => (_tokens[_count], _kindOf[_count++]) = (token, kind);

    /// <summary>The first tokens, as far as they are worth sending.</summary>
    public ReadOnlySpan<int> Worthwhile(RoundCosts costs, double goesOn)
    {
        Span<double> chances = stackalloc double[_count];
        Promise = 0;
        for (var (i, allRight) = (0, 1.0); i < _count; i++)
        {
            chances[i] = goesOn * _kinds[_kindOf[i]].Chance;
            Promise += allRight *= _kinds[_kindOf[i]].Chance;
        }
        return Tokens[..costs.BestCount(chances)];
    }

    public void Learn(ReadOnlySpan<int> drawn)
    {
        for (var i = 0; i < Math.Min(_count, drawn.Length) && (i == 0 || drawn[i - 1] == _tokens[i - 1]); i++)
        {
            ref var kind = ref _kinds[_kindOf[i]];
            kind.Tries = Math.Min(kind.Tries + 1, kind.MostTries);
            kind.Chance += ((drawn[i] == _tokens[i] ? 1 : 0) - kind.Chance) / kind.Tries;
        }
        _count = 0;
    }

    private record struct Kind(double Chance, double Tries, double MostTries);
}
