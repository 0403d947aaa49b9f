namespace Mesh.Ensemble.Experts;

/// <summary>How often a guessed token is right, and when to probe one that does not pay. Safe for concurrent use.</summary>
/// <param name="chance">The first guess.</param>
/// <param name="tries">What that guess counts for.</param>
internal sealed class Acceptance(double chance, double tries)
{
    private const int MinTries = 3, MaxInterval = 64;

    /// <summary>What is left of a try after one more token of text. So after a pause in drafting, a few probes decide.</summary>
    private const double Memory = 0.97;

    private readonly Lock _gate = new();
    private int _interval = 1, _sinceTry = 1;

    /// <summary>The tokens between two probes double with each wrong one.</summary>
    public bool IsProbeDue => _sinceTry >= _interval;

    /// <param name="doubt">Standard deviations to take off.</param>
    public double Chance(double doubt) => Math.Max(0, chance - doubt * Math.Sqrt(chance * (1 - chance) / (tries + 1)));

    public void OnTokens(int count)
    {
        lock (_gate)
            (tries, _sinceTry) = (Math.Max(MinTries, tries * Math.Pow(Memory, count)), Math.Min(MaxInterval, _sinceTry + count));
    }

    public void OnProbe() => _sinceTry = 0;

    public void Learn(bool isRight)
    {
        lock (_gate)
        {
            chance += ((isRight ? 1 : 0) - chance) / ++tries;
            _interval = Math.Clamp(isRight ? _interval / 4 : 2 * _interval, 1, MaxInterval);
        }
    }
}
