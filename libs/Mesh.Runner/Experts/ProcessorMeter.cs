using Mesh.Contracts.Experts;
using Mesh.Platform.Power;

namespace Mesh.Runner.Experts;

/// <summary>
/// Adds up what other programs use of the processor while each replica works. It has no timer: statuses are read every second during work,
/// and each reading asks it. Safe for concurrent use.
/// </summary>
internal sealed class ProcessorMeter(Func<ProcessorLoad?> sample, TimeProvider time)
{
    /// <summary>All replicas and readers share one sample for this long.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(900);

    /// <summary>In a longer one the machine has slept, or nobody has looked whether the replica worked.</summary>
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private Reading? _last;

    /// <summary>For one replica. The function gets whether it works now, and returns its sums.</summary>
    public Func<bool, ProcessorUse?> Open()
    {
        var (counted, sums) = (default(Reading), default(ProcessorUse));
        return isWorking =>
        {
            lock (_gate)
            {
                (var from, counted) = (counted, isWorking ? Read() : null);
                if (from?.Load is not null && counted?.Load?.OthersSince(from.Load) is { } share
                    && time.GetElapsedTime(from.At, counted.At) is var span && span <= MaxInterval)
                    sums = new(Add(sums?.Seconds, span.TotalSeconds), Add(sums?.OthersSeconds, share * span.TotalSeconds));
                return sums;
            }
        };
    }

    private static double Add(double? sum, double seconds) => Math.Round((sum ?? 0) + seconds, 3);

    private Reading Read() => _last is not null && time.GetElapsedTime(_last.At) < MinInterval ? _last : _last = new(time.GetTimestamp(), sample());

    private sealed record Reading(long At, ProcessorLoad? Load);
}
