namespace Mesh.Swarm.Simulation;

/// <summary>Counted work of units. Bytes are those of JSON, without what a transport or a store adds.</summary>
/// <param name="BytesSent">Of messages and replies.</param>
/// <param name="BytesRead">From the store.</param>
/// <param name="BytesWritten">To the store.</param>
public readonly record struct Traffic(long Calls = 0, long BytesSent = 0, long BytesRead = 0, long BytesWritten = 0)
{
    public static Traffic operator +(Traffic a, Traffic b) => new(a.Calls + b.Calls, a.BytesSent + b.BytesSent, a.BytesRead + b.BytesRead, a.BytesWritten + b.BytesWritten);

    public static Traffic operator -(Traffic a, Traffic b) => new(a.Calls - b.Calls, a.BytesSent - b.BytesSent, a.BytesRead - b.BytesRead, a.BytesWritten - b.BytesWritten);
}
