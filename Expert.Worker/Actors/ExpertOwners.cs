using System.Collections.Concurrent;
using Mesh.Contracts.Experts;

namespace Expert.Worker.Actors;

/// <summary>An expert can have two actors here, of the shared type and of this worker's own. Only the one that a router asked last may give it up.</summary>
internal sealed class ExpertOwners
{
    private readonly ConcurrentDictionary<ExpertId, string> _types = [];

    public readonly record struct Owner(ExpertId Expert, string ActorType)
    {
        /// <summary>The actor is of the type that all workers have, which Dapr places.</summary>
        public bool IsShared => ActorType == ExpertActorContract.ActorType;
    }

    public IEnumerable<ExpertId> Experts => _types.Keys;

    public void Take(Owner owner) => _types[owner.Expert] = owner.ActorType;

    /// <returns>False: the expert belongs to its other actor.</returns>
    public bool Release(Owner owner) => _types.TryRemove(new(owner.Expert, owner.ActorType)) || !_types.ContainsKey(owner.Expert);
}
