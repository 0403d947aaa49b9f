using Mesh.Contracts.Images;

namespace Mesh.Ensemble.Sampling;

/// <summary>The repetition, presence and frequency penalties of one text. Not safe for concurrent use.</summary>
internal sealed class Penalties(SamplingOptions options)
{
    private readonly Dictionary<int, (int Times, int Generated)> _seen = [];   // by token; Times counts those of the prompt too
    private readonly Queue<(int Token, int Generated)> _window = [];   // empty where the penalties look at the whole text

    /// <param name="generated">1 for a token of the answer, 0 for one of the prompt.</param>
    public void See(int token, int generated)
    {
        if (ImageCells.IsCell(token))
            return;
        Count(token, 1, generated);
        if (options.PenaltyWindow is not { } length)
            return;
        _window.Enqueue((token, generated));
        if (_window.Count > length && _window.Dequeue() is var (old, was))
            Count(old, -1, -was);
    }

    /// <param name="logit">The token's log-probability.</param>
    public float Apply(int token, float logit)
    {
        if (!_seen.TryGetValue(token, out var seen) || seen.Times <= 0)
            return logit;
        logit *= options.RepetitionPenalty;
        return seen.Generated > 0 ? logit - (options.PresencePenalty + seen.Generated * options.FrequencyPenalty) : logit;
    }

    private void Count(int token, int times, int generated)
    {
        var before = _seen.GetValueOrDefault(token);
        _seen[token] = (before.Times + times, before.Generated + generated);
    }
}
