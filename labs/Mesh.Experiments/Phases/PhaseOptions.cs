namespace Mesh.Experiments.Phases;

/// <summary>How the phases turn. Nothing in it makes a token wait.</summary>
public sealed record PhaseOptions
{
    /// <summary>Euler step. 1 ms to 1 s.</summary>
    /// <remarks>The longest step, and how often the loop makes one.</remarks>
    public TimeSpan Step { get; init; } = TimeSpan.FromMilliseconds(5);

    /// <summary>Steps made up after a pause. 1 to 100000.</summary>
    /// <remarks>For the time beyond them the oscillators stand still.</remarks>
    public int MaxSteps { get; init; } = 64;

    /// <summary>Coupling per second. At most 1 per step.</summary>
    /// <remarks>The step is stable while this times its length is well below 1.</remarks>
    public double Coupling { get; init; } = 30;

    /// <summary>Radians per square root of a second. 0 to 1000.</summary>
    public double Noise { get; init; }

    /// <summary>Seed of the noise.</summary>
    public int Seed { get; init; }

    /// <summary>Weight of the newest cycle in the period. Above 0 to 1.</summary>
    public double Smoothing { get; init; } = 0.1;

    /// <summary>Idle periods after which an oscillator is uncoupled. Above 1.</summary>
    /// <remarks>Or steps, where those are longer.</remarks>
    public double IdlePeriods { get; init; } = 8;

    /// <summary>Shorter cycles count as this.</summary>
    public TimeSpan MinPeriod { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Longer cycles count as pauses.</summary>
    public TimeSpan MaxPeriod { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Everything that is out of range, as sentences; empty when all is well.</summary>
    public IReadOnlyList<string> Faults()
    {
        var faults = new List<string>();
        Check(Step >= TimeSpan.FromMilliseconds(1) && Step <= TimeSpan.FromSeconds(1), $"Step is {Step}; it must be 1 ms to 1 s.");
        Check(MaxSteps is >= 1 and <= 100_000, $"MaxSteps is {MaxSteps}; it must be 1 to 100,000.");
        Check(Coupling >= 0 && Coupling * Step.TotalSeconds <= 1, $"Coupling is {Coupling}; it must be 0 or more, and at most 1 in a step.");
        Check(Noise is >= 0 and <= 1e3, $"Noise is {Noise}; it must be 0 to 1,000.");
        Check(Smoothing is > 0 and <= 1, $"Smoothing is {Smoothing}; it must be above 0, at most 1.");
        Check(IdlePeriods is > 1 and <= 1e6, $"IdlePeriods is {IdlePeriods}; it must be above 1.");
        Check(MinPeriod > TimeSpan.Zero && MinPeriod <= MaxPeriod, $"MinPeriod is {MinPeriod} and MaxPeriod {MaxPeriod}; they must be above 0 and in this order.");
        return faults;

        void Check(bool holds, string fault)
        {
            if (!holds)
                faults.Add(fault);
        }
    }
}
