using Mesh.Contracts.Images;

namespace Mesh.Sampling;

/// <summary>The repetition, presence and frequency penalties of one text. Not safe for concurrent use.</summary>
internal sealed class Penalties(SamplingOptions options)
{
    private readonly Dictionary<int, (int Times, int Generated)> _seen = [];   // by token; Times counts those of the prompt too
    private readonly List<(int Token, int Generated)> _text = [];

    /// <param name="generated">1 for a token of the answer, 0 for one of the prompt.</param>
    public void See(int token, int generated)
    {
        if (ImageCells.IsCell(token))
            return;
        Count(token, 1, generated);
        _text.Add((token, generated));
        CountBeforeWindow(-1);
    }

    /// <summary>Undoes the last <see cref="See"/> of a token.</summary>
    public void TakeBack()
    {
        if (_text is not [.., var (token, generated)])
            return;
        CountBeforeWindow(1);
        Count(token, -1, -generated);
        _text.RemoveAt(_text.Count - 1);
    }

    /// <param name="logit">The token's log-probability.</param>
    public float Apply(int token, float logit)
    {
        if (!_seen.TryGetValue(token, out var seen) || seen.Times <= 0)
            return logit;
        logit *= options.RepetitionPenalty;
        return seen.Generated > 0 ? logit - (options.PresencePenalty + seen.Generated * options.FrequencyPenalty) : logit;
    }

    private void CountBeforeWindow(int sign)
    {
        if (options.PenaltyWindow is { } length && _text.Count > length && _text[^(length + 1)] is var (old, was))
            Count(old, sign, sign * was);
    }

    private void Count(int token, int times, int generated)
    {
        var before = _seen.GetValueOrDefault(token);
        _seen[token] = (before.Times + times, before.Generated + generated);
    }
}
