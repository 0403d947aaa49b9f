using System.Runtime.InteropServices;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;

namespace Mesh.Sampling;

/// <summary>
/// Foresees the tokens that a router draws from one expert's distributions, with the router's own <see cref="Sampler"/>.
/// It can guess ahead and go back. Not safe for concurrent use.
/// </summary>
/// <param name="vocabulary">Spells tokens for <see cref="DryOptions.Breakers"/>.</param>
/// <param name="newConstraint">Makes the constraint at the answer's start.</param>
public sealed class DrawForecast(DrawSettings settings, IVocabulary? vocabulary = null, Func<ITokenConstraint?>? newConstraint = null)
{
    private readonly List<int> _text = [];
    private readonly GuessedConstraint _constraint = new();
    private Sampler? _sampler;

    /// <summary>A constraint only goes forward. This one has seen only what the router drew, up to a length, and is copied after a wrong guess.</summary>
    private (ITokenConstraint? Constraint, int Length) _drawn;

    private ReadOnlySpan<int> Text => CollectionsMarshal.AsSpan(_text);

    /// <summary>Drops the guesses that this text does not have.</summary>
    /// <param name="text">The prompt and the answer so far.</param>
    /// <param name="mirostatLimit">The router's; null where the last token is the one that <see cref="Draw"/> gave.</param>
    public void GoTo(ReadOnlySpan<int> text, double? mirostatLimit)
    {
        var same = Text.CommonPrefixLength(text);
        if (_sampler is null || same < _drawn.Length)
            same = Restart(text[..Math.Min(settings.AnswerFrom, text.Length)]);
        if (same < _text.Count)
        {
            _sampler!.TakeBack(_text.Count - same, text[..same]);
            CollectionsMarshal.SetCount(_text, same);
            TakeConstraintBack();
        }
        foreach (var token in text[same..])
            Accept(token);
        if (mirostatLimit is { } limit)
            _sampler!.MirostatLimit = limit;
    }

    /// <summary>The next token, after <see cref="GoTo"/>. Null: none is allowed.</summary>
    /// <param name="distribution">As the router reads it: the last bit of a probability can decide a cut-off.</param>
    /// <param name="mixture">Scratch.</param>
    public int? Draw(SparseDistribution distribution, Mixture mixture)
    {
        mixture.Resize(settings.VocabularySize);
        mixture.Mix([distribution], [1f], settings.Mix);
        try
        {
            _sampler!.Prepare(mixture);
            return _sampler.Draw(settings.Key, _text.Count) is >= 0 and var token ? token : null;
        }
        // Cut-offs beyond their range leave no candidate.
        catch (Exception fault) when (fault is ConstraintException or IndexOutOfRangeException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Guesses that the text goes on with this token.</summary>
    public void Accept(int token)
    {
        _text.Add(token);
        _sampler!.Accept(token);
    }

    private int Restart(ReadOnlySpan<int> prompt)
    {
        (_constraint.Inner, _constraint.IsBroken, _drawn) = (newConstraint?.Invoke(), false, (null, prompt.Length));
        _sampler = new(settings.Options, prompt, seed: 0, _constraint.Inner is null ? null : _constraint, vocabulary) { Coin = settings.Coin };
        _text.Clear();
        _text.AddRange(prompt);
        return prompt.Length;
    }

    /// <summary>The router has replaced the token behind the text, so it has drawn all of the text.</summary>
    private void TakeConstraintBack()
    {
        if (_constraint.Inner is null)
            return;
        var drawn = _drawn.Constraint ?? newConstraint!()!;
        foreach (var token in Text[_drawn.Length..])
            drawn.Accept(token);
        _constraint.IsBroken = false;
        if (drawn.TryCopyTo(_constraint.Inner))
            _drawn = (drawn, _text.Count);
        else
            (_constraint.Inner, _drawn.Constraint) = (drawn, null);
    }

    /// <summary>A draft may be a token that the constraint forbids. All is allowed behind it, since the router will take none of that.</summary>
    private sealed class GuessedConstraint : ITokenConstraint
    {
        public ITokenConstraint? Inner { get; set; }

        public bool IsBroken { get; set; }

        public bool Allows(int token) => IsBroken || Inner!.Allows(token);

        public ReadOnlySpan<int> Propose() => IsBroken ? [] : Inner!.Propose();

        public void Accept(int token)
        {
            IsBroken = IsBroken || !Inner!.Allows(token);
            if (!IsBroken)
                Inner!.Accept(token);
        }
    }
}
