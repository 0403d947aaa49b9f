using Mesh.Contracts.Experts;
using Mesh.Contracts.Records;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Metering;

/// <summary>Hears what one request waits for. Its choices, parts and members call it at the same time. It must not throw.</summary>
public interface IRequestMeter
{
    /// <summary>The request has named its model. Only the first call counts.</summary>
    void Begin(string model, TimeSpan? keepAlive);

    /// <param name="change">1 when some of its work enters the phase, and -1 when that leaves it.</param>
    void Count(RequestPhase phase, int change);

    /// <param name="maxTokens">Of the answer. Null for embeddings.</param>
    void OnPrompt(int tokens, int? maxTokens);

    /// <summary>The request holds this replica, or has waited for it in vain.</summary>
    /// <param name="load">Null: it did not wait for a load of it.</param>
    void OnNeeded(ExpertId replica, LoadCause? load);

    void OnAsked(ExpertPeer replica);

    /// <summary>A lease is about to end, so its replicas may be unloaded next.</summary>
    void OnReleasing();
}

/// <summary>Why a replica has to be loaded.</summary>
/// <param name="EvictedBy">The expert that needed its room.</param>
public readonly record struct LoadCause(LoadReason Reason, ExpertId? EvictedBy = null);
