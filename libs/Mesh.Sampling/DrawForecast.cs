using System.Runtime.InteropServices;
using Mesh.Contracts.Steps;
using Mesh.Contracts.Tokens;

namespace Mesh.Sampling;

/// <summary>
/// Foresees the tokens that a router draws from one expert's distributions, with the router's own <see cref="Sampler"/>.
/// It can guess ahead and go back. Not safe for concurrent use.
/// </summary>
/// <param name="vocabulary">Spells tokens for <see cref="DryOptions.Breakers"/>.</param>
/// <param name="newConstraint">Makes the constraint at the answer's start. It holds only for the token behind the settled text.</param>
public sealed class DrawForecast(DrawSettings settings, IVocabulary? vocabulary = null, Func<ITokenConstraint?>? newConstraint = null)
{
    private readonly List<int> _text = [];
    private readonly SettledConstraint _constraint = new();
    private Sampler? _sampler;

    /// <summary>Tokens of the text that the constraint has passed.</summary>
    private int _settled;

    private ReadOnlySpan<int> Text => CollectionsMarshal.AsSpan(_text);

    /// <summary>Drops the guesses that this text does not have.</summary>
    /// <param name="text">The prompt and the settled part of the answer.</param>
    /// <param name="mirostatLimit">The router's; null where the last token is the one that <see cref="Draw"/> gave.</param>
    public void GoTo(ReadOnlySpan<int> text, double? mirostatLimit)
    {
        var same = Text.CommonPrefixLength(text);
        if (_sampler is null || same < _settled)
            same = Restart(text[..Math.Min(settings.AnswerFrom, text.Length)]);
        if (same < _text.Count)
            _sampler!.TakeBack(_text.Count - same, text[..same]);
        CollectionsMarshal.SetCount(_text, same);
        foreach (var token in text[same..])
            Accept(token);
        for (; _settled < text.Length; _settled++)
            _constraint.Inner?.Accept(text[_settled]);
        _constraint.IsOn = true;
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
        _constraint.IsOn = false;
    }

    private int Restart(ReadOnlySpan<int> prompt)
    {
        _constraint.Inner = newConstraint?.Invoke();
        _sampler = new(settings.Options, prompt, seed: 0, _constraint.Inner is null ? null : _constraint, vocabulary) { Coin = settings.Coin };
        _text.Clear();
        _text.AddRange(prompt);
        return _settled = prompt.Length;
    }

    /// <summary>A constraint only goes forward, so guesses are kept from it.</summary>
    private sealed class SettledConstraint : ITokenConstraint
    {
        public ITokenConstraint? Inner { get; set; }

        public bool IsOn { get; set; }

        public bool Allows(int token) => !IsOn || Inner!.Allows(token);

        public ReadOnlySpan<int> Propose() => IsOn ? Inner!.Propose() : [];

        public void Accept(int token)
        {
        }
    }
}
