using Mesh.Pools.Queueing;

namespace Mesh.Pools.Memory;

/// <summary>What a request needs of each of its experts, beyond what a loaded expert has.</summary>
/// <param name="Tokens">That the expert will hold.</param>
/// <param name="HasImages">The expert will load its projector.</param>
public readonly record struct Demand(long Tokens, bool HasImages)
{
    /// <summary>It gets free memory at once, or none. It changes neither the keep-alive nor the age of a model that people use.</summary>
    public bool SpareOnly { get; init; }

    /// <summary>A flex request gets memory after all others, and only from models that are idle.</summary>
    public Requester Requester { get; init; }

    public static implicit operator Demand(long tokens) => new(tokens, HasImages: false);
}
