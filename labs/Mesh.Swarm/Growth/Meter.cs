using Mesh.Swarm.Simulation;

namespace Mesh.Swarm.Growth;

/// <summary>What one action costs, summed over all units and the learner. The counts are means; see <see cref="Traffic"/>.</summary>
/// <param name="Time">The median, so that a garbage collection or the first compilation does not count.</param>
public sealed record Cost(double Calls, double BytesSent, double BytesRead, double BytesWritten, TimeSpan Time)
{
    internal static Cost Of(IReadOnlyList<Reading> readings) => new(
        readings.Average(r => r.Traffic.Calls), readings.Average(r => r.Traffic.BytesSent),
        readings.Average(r => r.Traffic.BytesRead), readings.Average(r => r.Traffic.BytesWritten),
        readings.Select(r => r.Time).Order().ElementAt(readings.Count / 2));
}

internal readonly record struct Reading(Traffic Traffic, TimeSpan Time);

/// <summary>Measures actions on simulated hosts. One action at a time.</summary>
internal sealed class Meter(LocalHosts hosts, Func<TimeSpan> cpuTime)
{
    private Reading _leftOut;

    public async Task<Reading> MeasureAsync(Func<Task> action)
    {
        var before = Read();
        await action();
        var after = Read();
        return new(after.Traffic - before.Traffic, after.Time - before.Time);
    }

    /// <summary>For work that only the simulation does. It does not count in the measurement that is under way.</summary>
    public async Task LeaveOutAsync(Func<Task> action)
    {
        var reading = await MeasureAsync(action);
        _leftOut = new(_leftOut.Traffic + reading.Traffic, _leftOut.Time + reading.Time);
    }

    private Reading Read() => new(hosts.Traffic - _leftOut.Traffic, cpuTime() - _leftOut.Time);
}
