namespace Mesh.Pools.Queueing;

/// <summary>Whether the mesh may answer at all.</summary>
public interface IHaltSwitch
{
    /// <summary>False while people have halted the mesh, or this router has lost its lease.</summary>
    bool MaySpeak { get; }

    /// <summary>Cancelled by the next halt, or already by the one in force.</summary>
    CancellationToken Halted { get; }
}
