using Mesh.Contracts.Experts;
using Mesh.Platform.Power;

namespace Mesh.Runner;

/// <summary>Adds up what other programs use of the processor while each replica works. It has no timer: the statuses' pace drives it. For one thread.</summary>
internal sealed class ProcessorMeter(Func<ProcessorLoad?> sample, TimeProvider time)
{
    /// <summary>A little less than that pace. All replicas share a sample.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(900);

    private readonly Dictionary<ExpertId, Reading> _counted = [];
    private Reading? _last;

    /// <param name="sum">What the last call for this replica returned.</param>
    public ProcessorUse? Add(ExpertId replica, bool isWorking, ProcessorUse? sum)
    {
        _counted.Remove(replica, out var from);
        if (!isWorking)
            return sum;
        if (_last is null || time.GetElapsedTime(_last.At) >= Interval)
            _last = new(time.GetTimestamp(), sample());
        _counted[replica] = _last;
        if (from?.Load is null || _last.Load?.OthersSince(from.Load) is not { } share)
            return sum;
        var seconds = time.GetElapsedTime(from.At, _last.At).TotalSeconds;
        return new(Math.Round((sum?.Seconds ?? 0) + seconds, 3), Math.Round((sum?.OthersSeconds ?? 0) + share * seconds, 3));
    }

    private sealed record Reading(long At, ProcessorLoad? Load);
}
