using Mesh.Contracts.Streams;

namespace Mesh.Pools.Replicas;

/// <summary>How often idle replicas are checked. The more there are, the more rarely each one is: an idle mesh costs about the same whatever its size.</summary>
/// <param name="Replicas">The rows of the table.</param>
public readonly record struct IdlePace(int Replicas)
{
    /// <summary>Over actor calls only a check shows that a replica is lost, so this many are checked in every interval.</summary>
    private const int CallsPerInterval = 8;

    /// <summary>A stream that breaks is noticed at once, so a check only finds a replica that has moved. Its old stream works meanwhile.</summary>
    private const int MinIntervals = 10;

    private const int MinIdleBeats = 3;

    /// <summary>On one machine a stream ends with its worker. Heartbeats only find a worker that stands still, which the next step does too.</summary>
    private const int MinLocalIdleBeats = 30;

    /// <summary>A worker unloads a replica without a stream that nobody asks for.</summary>
    public static readonly TimeSpan MaxWithoutStream = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="StreamContract.IdleBeatsHeader"/>
    public int IdleBeats => Math.Clamp(Replicas, MinIdleBeats, StreamContract.MaxIdleBeats);

    /// <summary>Like <see cref="IdleBeats"/>, for a worker on the router's machine.</summary>
    public int LocalIdleBeats => Math.Max(IdleBeats, MinLocalIdleBeats);

    /// <summary>What an idle replica waits on top of the <see cref="ReplicaOptions.WatchInterval"/>. It is spread at random, so that not all are checked at once.</summary>
    public TimeSpan Rest(TimeSpan interval, bool hasStream, Random random)
    {
        var rest = interval * Math.Max(0, (hasStream ? Math.Max(MinIntervals, 2 * Replicas) : Replicas / CallsPerInterval) - 1) * (0.5 + random.NextDouble());
        return hasStream || rest < MaxWithoutStream ? rest : MaxWithoutStream;
    }
}
