using Mesh.Contracts.Steps;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// The drafts that need no model: from the request's prediction, from what its constraint forces, or by <see cref="PromptLookup"/>.
/// The guess that promises the most right tokens is taken, and all learn from what is drawn.
/// </summary>
internal sealed class TextDrafts(GenerationRequest request, SessionText text)
{
    private readonly PromptLookup _lookup = new();
    private readonly PredictionCursor? _cursor = request.Prediction.IsEmpty ? null : new(request.Prediction);
    private readonly ForcedDrafts _forced = new(request.NewConstraint);
    private readonly ChanceGuess _ofPrediction = new(PredictionCursor.Priors), _ofConstraint = new(ForcedDrafts.Priors);

    /// <summary>How many tokens of the last guess are right on average.</summary>
    public double Promise { get; private set; }

    /// <summary>The answer follows its prediction, or has left it only just now. A stream that began now would delay the next drafts.</summary>
    public bool AwaitsPrediction { get; private set; } = !request.Prediction.IsEmpty;

    /// <summary>The last guess may tell more than the text does, so an untrusted machine that takes over must not get it.</summary>
    public bool IsPrivate { get; private set; }

    /// <inheritdoc cref="PromptLookup.Guess"/>
    /// <param name="isTrusted">
    /// No voter is untrusted. Such a machine must not read more than the text, and could use what it learns ahead to gain weight.
    /// </param>
    public ReadOnlySpan<int> Guess(ReadOnlySpan<int> rest, int limit, RoundCosts costs, double goesOn, bool isTrusted)
    {
        _ofPrediction.Clear();
        _ofConstraint.Clear();
        ReadOnlySpan<int> best = [];
        (Promise, AwaitsPrediction) = (0, false);
        if (isTrusted && _cursor is not null)
        {
            _cursor.Guess(text, limit, _ofPrediction);
            best = _ofPrediction.Worthwhile(costs, goesOn);
            (Promise, AwaitsPrediction) = (_ofPrediction.Promise, _cursor.IsNear && CanPay(costs, goesOn, StepLimits.Drafts));
        }
        // The prompt often has the file before its change, which must not win over the prediction.
        if (best.IsEmpty || !_cursor!.IsSure)
        {
            if (isTrusted && _forced.IsPossible && CanPay(costs, goesOn, ForcedDrafts.UsualTokens))
            {
                _forced.Guess(text, limit, _ofConstraint);
                best = Better(best, _ofConstraint.Worthwhile(costs, goesOn), _ofConstraint.Promise);
            }
            best = Better(best, _lookup.Guess(text.Tokens, isTrusted || !IsPrivate ? rest : [], limit, costs, goesOn), _lookup.Promise);
        }
        foreach (var token in best)
            text.Vocabulary.Use(token);
        IsPrivate = isTrusted && (_cursor is not null || _forced.IsPossible);
        return best;
    }

    /// <param name="drawn">The tokens since the last guess.</param>
    /// <param name="sent">The drafts that experts have checked for them, whoever made these; empty for none.</param>
    public void Learn(ReadOnlySpan<int> drawn, ReadOnlySpan<int> sent)
    {
        if (sent[..sent.CommonPrefixLength(_ofPrediction.Tokens)] is { IsEmpty: false } predicted && predicted.CommonPrefixLength(drawn) is var accepted)
            request.OnPredicted?.Invoke(accepted, predicted.Length - accepted);
        _lookup.Learn(drawn);
        _ofPrediction.Learn(drawn);
        _ofConstraint.Learn(drawn);
    }

    /// <summary>Whether so many drafts would pay if all were right.</summary>
    private static bool CanPay(RoundCosts costs, double goesOn, int drafts)
    {
        Span<double> chances = stackalloc double[drafts];
        chances.Fill(goesOn);
        return costs.BestCount(chances) > 0;
    }

    private ReadOnlySpan<int> Better(ReadOnlySpan<int> best, ReadOnlySpan<int> other, double promise)
    {
        if (!best.IsEmpty && (other.IsEmpty || promise <= Promise))
            return best;
        Promise = promise;
        return other;
    }
}
