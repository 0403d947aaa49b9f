namespace Mesh.Contracts.Experts;

/// <summary>Where a replica is in its life. docs/reference/architecture.md has the diagram. The wire has the coarser <see cref="ExpertState"/>.</summary>
public enum ReplicaState
{
    /// <summary>Its host has not read the model's header yet.</summary>
    Inspecting,

    /// <summary>Its host downloads or hashes files, which may take any time.</summary>
    Downloading,

    /// <summary>The header is read, and the model takes no memory.</summary>
    Inspected,

    Loading,

    /// <summary>The model is loaded, but the router has no connection to it.</summary>
    Connecting,

    Ready,

    /// <summary>Its host ends the answers that it has begun, and then frees the memory.</summary>
    Draining,

    /// <summary>Its worker does not answer, or its machine is not connected.</summary>
    Away,

    /// <summary>Its host cannot run the model, or the router cannot use it.</summary>
    Refused,
}
