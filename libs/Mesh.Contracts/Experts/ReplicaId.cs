namespace Mesh.Contracts.Experts;

/// <summary>
/// One place where an expert runs: a virtual actor, on a worker or a joined machine. Connection, speed and cache belong to it. The vote, and the name that clients
/// ask for, belong to the <see cref="ExpertId"/>.
/// </summary>
/// <param name="Name">The id of its actor. A worker knows no other name: it stands in the specification that the worker gets, and in every status that it gives.</param>
public readonly record struct ReplicaId(ExpertId Name)
{
    /// <summary>An expert's first replica has the expert's own name, as the actors in stored state do.</summary>
    public static ReplicaId FirstOf(ExpertId expert) => new(expert);

    public override string ToString() => Name.Value;
}
