using Mesh.Templates.Refusals;

namespace Mesh.Pools.Metering;

/// <summary>Where a request is in several phases at once, the time belongs to the last of them in this order.</summary>
public enum RequestPhase
{
    /// <summary>The router's own work: all that is in no other phase.</summary>
    Prepare,

    /// <summary>Other requests of its user have reserved the rest of their budget.</summary>
    Budget,

    Load,
    Queue,
    Read,
    Write,

    /// <summary>A stream waits for its reader.</summary>
    Client,

    /// <summary>It then waits to get its slot back.</summary>
    QueueAgain,

    /// <summary>It waits for a tool that the mesh runs, and holds no slot.</summary>
    Tools,
}

public static class RequestPhases
{
    /// <summary>The request is in the phase until the result is disposed.</summary>
    public static PhaseScope Measure(this IRequestMeter? meter, RequestPhase phase)
    {
        meter?.Count(phase, 1);
        return new(meter, phase);
    }
}

public readonly struct PhaseScope(IRequestMeter? meter, RequestPhase phase) : IDisposable
{
    public void Dispose() => meter?.Count(phase, -1);
}
