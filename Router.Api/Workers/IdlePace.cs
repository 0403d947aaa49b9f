using Mesh.Contracts.Streams;
using Router.Api.Settings;

namespace Router.Api.Workers;

/// <summary>How often idle experts are checked. The more there are, the more rarely each one is: an idle mesh costs about the same whatever its size.</summary>
internal sealed class IdlePace
{
    /// <summary>Over actor calls only a check shows that an expert is lost, so this many are checked in every interval.</summary>
    private const int CallsPerInterval = 8;

    /// <summary>A stream that breaks is noticed at once, so a check only finds an expert that has moved. Its old stream works meanwhile.</summary>
    private const int MinIntervals = 10;

    private const int MinIdleBeats = 3;

    /// <summary>A worker unloads an expert without a stream that nobody asks for.</summary>
    private static readonly TimeSpan MaxWithoutStream = TimeSpan.FromMinutes(1);

    /// <summary>Of the mesh; the registry keeps it up to date.</summary>
    public int Experts { get; set; } = 1;

    /// <inheritdoc cref="StreamContract.IdleBeatsHeader"/>
    public int IdleBeats => Math.Clamp(Experts, MinIdleBeats, StreamContract.MaxIdleBeats);

    /// <summary>What an idle expert waits on top of the <see cref="RegistryOptions.WatchInterval"/>. It is spread at random, so that not all are checked at once.</summary>
    public TimeSpan Rest(TimeSpan interval, bool hasStream)
    {
        var rest = interval * Math.Max(0, (hasStream ? Math.Max(MinIntervals, 2 * Experts) : Experts / CallsPerInterval) - 1) * (0.5 + Random.Shared.NextDouble());
        return hasStream || rest < MaxWithoutStream ? rest : MaxWithoutStream;
    }
}
