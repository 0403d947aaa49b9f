using Mesh.Contracts.Tokens;

namespace Mesh.Sampling;

/// <summary>
/// DRY ("don't repeat yourself", Weidmann 2024): a token that would continue a repeated sequence of n tokens loses
/// <c>Multiplier * Base ^ (n - AllowedLength)</c> nats, if n is at least <paramref name="AllowedLength"/>.
/// </summary>
/// <param name="Multiplier">Above 0.</param>
/// <param name="Base">1 or more.</param>
/// <param name="Window">The repetition lies within so many of the last tokens, the prompt's included; 1 or more.</param>
/// <param name="Breakers">UTF-8, none empty. A repetition begins behind the last of these, and a token that contains one loses nothing.</param>
public sealed record DryOptions(float Multiplier, float Base, int AllowedLength, int Window, IReadOnlyList<byte[]> Breakers);

/// <summary>Applies <see cref="DryOptions"/> to one text. Not safe for concurrent use.</summary>
/// <param name="vocabulary">Null: tokens have no text, so nothing breaks a repetition.</param>
internal sealed class DryPenalty(DryOptions options, IVocabulary? vocabulary)
{
    /// <summary>In nats. It keeps logits finite, so that a text goes on even if every candidate repeats it.</summary>
    private const double MaxPenalty = 1e6;

    private readonly List<int> _tokens = [];
    private readonly Dictionary<int, int> _repeats = [];   // by token: the longest repetition that it would continue
    private readonly byte[] _ending = new byte[options.Breakers.Select(breaker => breaker.Length).DefaultIfEmpty().Max()];   // the text's last bytes
    private int[] _matches = [];
    private int _endingLength, _unbroken;

    /// <summary>Forgets all but this text.</summary>
    public void Restart(ReadOnlySpan<int> text)
    {
        _tokens.Clear();
        _endingLength = _unbroken = 0;
        foreach (var token in text[Math.Max(0, text.Length - options.Window)..])
            Accept(token);
    }

    /// <summary><paramref name="token"/> is now part of the text.</summary>
    public void Accept(int token)
    {
        if (_tokens.Count == 2 * options.Window)
            _tokens.RemoveRange(0, options.Window);
        _tokens.Add(token);
        _unbroken = EndsBreaker(Piece(token)) ? 0 : _unbroken + 1;
    }

    /// <summary>Finds the repetitions that the next token could continue. It takes linear time: this is the Z algorithm, from the end of the text backwards.</summary>
    public void Prepare()
    {
        _repeats.Clear();
        var count = Math.Min(_tokens.Count, options.Window);
        if (_matches.Length < count)
            _matches = new int[2 * count];
        for (int back = 1, from = 0, to = 0; back < count && _unbroken >= options.AllowedLength; back++)
        {
            var length = back < to ? Math.Min(_matches[back - from], to - back) : 0;
            while (back + length < count && _tokens[^(length + 1)] == _tokens[^(back + length + 1)])
                length++;
            _matches[back] = length;
            if (back + length > to)
                (from, to) = (back, back + length);
            if (length >= options.AllowedLength)
                _repeats[_tokens[^back]] = Math.Max(_repeats.GetValueOrDefault(_tokens[^back]), Math.Min(length, _unbroken));
        }
    }

    /// <summary>In nats, 0 or more.</summary>
    public float Of(int token) => _repeats.TryGetValue(token, out var length) && !HasBreaker(Piece(token))
        ? (float)Math.Min(options.Multiplier * Math.Pow(options.Base, length - options.AllowedLength), MaxPenalty)
        : 0f;

    private ReadOnlySpan<byte> Piece(int token) => vocabulary is not null && token < vocabulary.VocabularySize ? vocabulary.Piece(token) : [];

    private bool HasBreaker(ReadOnlySpan<byte> piece)
    {
        for (var i = 0; i < options.Breakers.Count; i++)
            if (piece.IndexOf(options.Breakers[i]) >= 0)
                return true;
        return false;
    }

    /// <summary>A breaker may have begun in an earlier token.</summary>
    private bool EndsBreaker(ReadOnlySpan<byte> piece)
    {
        var ends = false;
        for (var at = 0; at < piece.Length && _ending.Length > 0; at++)
        {
            _ending.AsSpan(1).CopyTo(_ending);
            (_ending[^1], _endingLength) = (piece[at], Math.Min(_endingLength + 1, _ending.Length));
            for (var i = 0; i < options.Breakers.Count; i++)
                ends |= _ending.AsSpan(^_endingLength).EndsWith(options.Breakers[i]);
        }
        return ends;
    }
}
