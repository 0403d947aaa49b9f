namespace Mesh.Governance.Http.Doors;

/// <summary>What a gateway tells a machine about its door.</summary>
/// <param name="LocalPorts">The routers' ports, if the machine is on the mesh's own computer. Otherwise there are none.</param>
public sealed record DoorFacts(bool MayAsk, IReadOnlyList<int> LocalPorts)
{
    public bool IsOwn { get; init; }

    /// <summary>Of the configuration that the next two are from. The machine gets that version only once it is connected.</summary>
    public long Version { get; init; }

    public bool AllowsAlone { get; init; }

    public bool AddsByVote { get; init; }

    /// <summary>The more machines there are, the more rarely each asks for news.</summary>
    public int Machines { get; init; }
}
