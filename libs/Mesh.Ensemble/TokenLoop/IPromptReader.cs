using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>Brings a prompt into the caches of the replicas that will answer it. Safe for concurrent use.</summary>
public interface IPromptReader
{
    /// <summary>Draws no token. The sessions count in no replica's load, so they send no request elsewhere.</summary>
    /// <param name="request">As for the answer. Its last message may still get more text.</param>
    /// <param name="goesOn">Is asked before the first token is read, and whenever a replica has read more. Calls never overlap.</param>
    /// <returns>False: it has given way, or there was no room.</returns>
    /// <exception cref="NoExpertException">No trusted replica is there, or one has failed.</exception>
    /// <exception cref="ContextLengthException">The prompt fits no expert's window.</exception>
    Task<bool> ReadAheadAsync(
        GenerationRequest request, Func<IReadOnlyList<ExpertPeer>, PromptProgress, bool> goesOn, CancellationToken cancellationToken);
}
