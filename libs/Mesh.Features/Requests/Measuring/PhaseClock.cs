using Mesh.Pools.Metering;

namespace Mesh.Features.Requests.Measuring;

/// <summary>Gives each moment of a request to one phase, however many choices or members work at once. For one thread.</summary>
public sealed class PhaseClock(TimeProvider time)
{
    private const int Phases = (int)RequestPhase.Tools + 1;

    /// <summary>A lease on a loaded model takes a moment too, which is no wait.</summary>
    private static readonly TimeSpan MinLoad = TimeSpan.FromMilliseconds(100);

    private readonly int[] _inside = new int[Phases];
    private readonly TimeSpan[] _spent = new TimeSpan[Phases];
    private long _since = time.GetTimestamp();

    /// <summary>A model has got the prompt.</summary>
    public bool HasRead { get; private set; }

    public RequestPhase Current => (RequestPhase)Math.Max(0, _inside.AsSpan().LastIndexOfAnyExcept(0));

    private TimeSpan this[RequestPhase phase] => _spent[(int)phase];

    /// <inheritdoc cref="IRequestMeter.Count"/>
    public void Count(RequestPhase phase, int change)
    {
        _spent[(int)Current] += time.GetElapsedTime(_since, _since = time.GetTimestamp());
        _inside[(int)phase] += change;
        HasRead |= phase == RequestPhase.Read;
    }

    /// <param name="wasCold">It has waited for the load of a replica.</param>
    public (double Load, double Queue, double Budget, double Read, double Write, double Tools) ReadSeconds(bool wasCold)
    {
        Count(RequestPhase.Prepare, 0);
        var load = wasCold || this[RequestPhase.Load] >= MinLoad ? this[RequestPhase.Load] : default;
        var read = HasRead ? this[RequestPhase.Read] + this[RequestPhase.Prepare] + this[RequestPhase.Load] - load : default;
        var queue = this[RequestPhase.Budget] + this[RequestPhase.Queue] + this[RequestPhase.QueueAgain];
        return (Seconds(load), Seconds(queue), Seconds(this[RequestPhase.Budget]), Seconds(read),
            Seconds(this[RequestPhase.Write]), Seconds(this[RequestPhase.Tools]));
    }

    private static double Seconds(TimeSpan span) => Math.Round(span.TotalSeconds, 6);
}
