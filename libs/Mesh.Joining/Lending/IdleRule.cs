namespace Mesh.Joining.Lending;

/// <summary>What other programs use of the computer, from 0 to 1. Null is unknown, which keeps no machine from lending.</summary>
internal readonly record struct IdleReading(bool? IsOnBattery, double? Processor, double? Gpu);

/// <summary>Decides from a reading a second whether the computer is idle. It yields quickly, and comes back slowly.</summary>
internal sealed class IdleRule(int cores, TimeProvider time)
{
    public static readonly TimeSpan MinQuiet = TimeSpan.FromMinutes(2), MaxQuiet = TimeSpan.FromMinutes(16);

    /// <summary>One high reading is a program that starts, or a page that loads.</summary>
    private const int Readings = 2;

    /// <summary>Quiet is less than this part of busy, so that a load near the limit does not go back and forth.</summary>
    private const double Margin = 0.6, BusyGpu = 0.25;

    /// <summary>A game keeps only a few of many cores busy.</summary>
    private readonly double _busyProcessor = Math.Min(0.25, 2.0 / cores);
    private TimeSpan _quiet = MinQuiet;
    private long _disturbedAt;
    private long? _returnedAt;
    private int _high;

    /// <summary>Why it is not idle, as a clause for people. Null: it is.</summary>
    public string? Rest { get; private set; }

    public void Take(IdleReading reading)
    {
        var scale = Rest is null ? 1 : Margin;
        var busy = reading.Processor > scale * _busyProcessor ? "other programs have been using its processor"
            : reading.Gpu > scale * BusyGpu ? "other programs have been using its GPU" : null;
        _high = busy is null ? 0 : _high + 1;
        if ((reading.IsOnBattery == true ? "it has been running on battery" : _high >= Readings ? busy : null) is { } cause)
        {
            // A job that comes every few minutes would otherwise have the models loaded between any two runs.
            if (Rest is null)
                _quiet = _returnedAt is { } at && time.GetElapsedTime(at) < MaxQuiet ? new(Math.Min(2 * _quiet.Ticks, MaxQuiet.Ticks)) : MinQuiet;
            (Rest, _disturbedAt) = (cause, time.GetTimestamp());
        }
        else if (Rest is not null && busy is null && time.GetElapsedTime(_disturbedAt) >= _quiet)
            (Rest, _returnedAt) = (null, time.GetTimestamp());
    }
}
