using Mesh.Contracts.Steps;

namespace Mesh.Sampling;

// The cut-offs and the temperature: from the candidates' logits to the weights of those that may be drawn.
public sealed partial class Sampler
{
    private void Truncate(float best, double scale)
    {
        if (_options.TypicalP < 1f)
            best = KeepTypical(best, scale);
        Weigh(best, scale, Math.Max(_options.MinP, _options.TopA > 0f ? _options.TopA / Mass(best, scale) : 0));
        if (_options.TopK > 0)
            KeepHeaviest(_options.TopK);
        if (!(_options.TopP < 1f))
            return;
        var (wanted, mass) = (_options.TopP * _keptMass, 0.0);
        for (var rank = 0; rank < _kept; rank++)
        {
            mass += _heap.At(rank).Weight;
            if (mass >= wanted)
                _kept = rank + 1;
        }
        _keptMass = mass;
    }

    /// <summary>Keeps the candidates that weigh at least so much, where the best one weighs 1.</summary>
    private void Weigh(float best, double scale, double least)
    {
        _heap.Clear();
        for (var i = 0; i < _count; i++)
        {
            var weight = Math.Exp((_logits[i] - best) * scale);
            if (weight >= least)
                _heap.Add(_ids[i], weight);
        }
        _heap.Heapify();
        (_kept, _keptMass) = (_heap.Count, _heap.Mass);
    }

    private void KeepHeaviest(int count)
    {
        if (count >= _kept)
            return;
        (_kept, _keptMass) = (count, 0);
        for (var rank = 0; rank < _kept; rank++)
            _keptMass += _heap.At(rank).Weight;
    }

    private void ApplyXtcAndTemperature()
    {
        var weights = _logits.AsSpan(0, _kept);
        for (var rank = 0; rank < _kept; rank++)
            (_ids[rank], weights[rank]) = (_heap.At(rank).Id, (float)_heap.At(rank).Weight);
        var first = _options.Xtc is { } xtc && TossCoin(xtc.Probability) ? LateTemperature.Excluded(xtc, weights) : 0;
        var temperature = LateTemperature.Of(_options, weights[first..]);
        if (!(temperature > 0) || !(weights[first] > 0))
        {
            _greedy = _ids[first];
            return;
        }
        _count = _kept - first;
        for (var i = 0; i < _count; i++)
            (_ids[i], _logits[i]) = (_ids[first + i], MathF.Log(weights[first + i]));
        Weigh(_logits[0], 1 / temperature, least: 0);
    }

    /// <summary>A coin that depends only on the seed and the token's place in the answer.</summary>
    private bool TossCoin(float probability)
    {
        var race = new TokenRace(Coin, _accepted);
        race.Enter(0, 1 - probability);
        race.Enter(1, probability);
        return race.Winner == 1;
    }

    /// <summary>Of all candidates, where the best one weighs 1.</summary>
    private double Mass(float best, double scale)
    {
        var mass = 0.0;
        for (var i = 0; i < _count; i++)
            mass += Math.Exp((_logits[i] - best) * scale);
        return mass;
    }

    /// <summary>Gives the greatest logit that is left.</summary>
    private float KeepTypical(float best, double scale)
    {
        // A surprisal is as far from the entropy as its logit is from the mean logit, times the scale.
        var (whole, mean) = (Mass(best, scale), 0.0);
        for (var i = 0; i < _count; i++)
            if (Math.Exp((_logits[i] - best) * scale) is > 0 and var weight)
                mean += weight / whole * _logits[i];
        _heap.Clear();
        for (var i = 0; i < _count; i++)
            _heap.Add(i, -Math.Abs(_logits[i] - mean));
        _heap.Heapify();
        var (mass, furthest) = (0.0, 0.0);
        for (var rank = 0; rank < _count && (rank == 0 || mass < _options.TypicalP * whole); rank++)
        {
            var (index, nearness) = _heap.At(rank);
            (mass, furthest) = (mass + Math.Exp((_logits[index] - best) * scale), -nearness);
        }
        var (kept, greatest) = (0, float.NegativeInfinity);
        for (var i = 0; i < _count; i++)
            if (Math.Abs(_logits[i] - mean) <= furthest)
                (greatest, _ids[kept], _logits[kept++]) = (Math.Max(greatest, _logits[i]), _ids[i], _logits[i]);
        _count = kept;
        return greatest;
    }
}
