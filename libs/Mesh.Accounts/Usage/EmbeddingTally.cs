using Mesh.Accounts.Usage.Storage;
using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Pools.Metering;

namespace Mesh.Accounts.Usage;

/// <summary>The tokens of one request that embeds or ranks. They count once a replica has the texts, so also if the client leaves.</summary>
/// <param name="next">The request's own meter.</param>
/// <param name="estimate">Counts until the tokens are known. Another server tells them only with its reply.</param>
public sealed class EmbeddingTally(IRequestMeter? next, string model, long estimate) : IRequestMeter
{
    private volatile bool _isAsked;
    private volatile int _tokens = -1;

    /// <summary>Gets the tokens if they are known before the work. It may refuse the request.</summary>
    public Action<int>? OnKnown { get; set; }

    /// <summary>The client got an error instead of vectors.</summary>
    public bool HasFailed { get; set; }

    public (string Model, Counts Counts) Read() => (model, _isAsked ? new(1, HasFailed ? 0 : _tokens < 0 ? estimate : _tokens, 0) : default);

    public void Begin(string name, TimeSpan? keepAlive) => next?.Begin(name, keepAlive);

    public void OnPrompt(int tokens, int? maxTokens)
    {
        next?.OnPrompt(tokens, maxTokens);
        // A server that does not tell reports 0.
        if (tokens == 0)
            return;
        _tokens = tokens;
        if (!_isAsked)
            OnKnown?.Invoke(tokens);
    }

    public void OnAsked(ExpertPeer replica)
    {
        _isAsked = true;
        next?.OnAsked(replica);
    }

    public void Count(RequestPhase phase, int change) => next?.Count(phase, change);

    public void OnNeeded(ExpertId replica, LoadCause? load) => next?.OnNeeded(replica, load);

    public void OnReleasing() => next?.OnReleasing();
}
