namespace Mesh.Contracts.Experts;

/// <summary>Two sums that grow only while a replica has sessions. Their growth during a request tells how busy its machine was.</summary>
/// <param name="Seconds">The time that was measured.</param>
/// <param name="OthersSeconds">That time, weighted by the share of the processor that other programs used.</param>
public sealed record ProcessorUse(double Seconds, double OthersSeconds)
{
    /// <summary>A shorter time says little, and holds nobody up.</summary>
    private const double MinSeconds = 2;

    /// <param name="earlier">Null: nothing was measured then.</param>
    /// <returns>From 0 to 1, which is all cores. Null: too little was measured, or the sums began anew.</returns>
    public double? OthersSince(ProcessorUse? earlier) => Seconds - (earlier?.Seconds ?? 0) is >= MinSeconds and var seconds
        && (OthersSeconds - (earlier?.OthersSeconds ?? 0)) / seconds is >= 0 and var share
            ? Math.Round(Math.Min(share, 1), 2)
            : null;
}
