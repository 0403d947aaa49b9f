using Mesh.Contracts.Requests;
using Mesh.Contracts.Servers;
using Mesh.Ensemble.Experts;

namespace Mesh.Pools.Servers;

/// <summary>
/// Gives one request the server that should finish it first, and the next one after a failure. The time is that to load the model, to read what the server has not
/// read yet, and to write an answer beside those that it has.
/// </summary>
/// <param name="admitted">Gives the replicas that may have the request now. Each is a <see cref="ServerReplica"/>.</param>
/// <param name="prefixes">Of the request's conversation, the shortest first.</param>
public sealed class ServerChoice(Func<IEnumerable<ExpertPeer>> admitted, IReadOnlyList<PromptPrefix> prefixes, TimeProvider time)
{
    private const int MaxAttempts = 8, UsualAnswerTokens = 128;

    /// <summary>Guesses for what is not measured.</summary>
    private const double UsualTokenSeconds = 0.03, PromptSpeedup = 10, MinLoadSeconds = 3, LoadBytesPerSecond = 500e6;

    /// <summary>The time counts so much at the conversation's last place, so that noise in the speeds does not move it.</summary>
    private const double AffinityFactor = 0.55;

    /// <summary>Requests that come together must see each other's choices.</summary>
    private static readonly Lock Choosing = new();

    private readonly List<ExpertPeer> _tried = [];
    private ApiException? _refusal;

    /// <summary>What the first server that failed has done, in sentences; null if none has.</summary>
    public string? Failure { get; private set; }

    /// <summary>The first refusal, if all servers so far have refused the request.</summary>
    public ApiException? Refusal => Failure is null ? _refusal : null;

    public bool HasNext => Untried().Count > 0;

    /// <summary>Whether another server may do better. A cancellation counts too, so the caller must rule out its own.</summary>
    public static bool IsOfServer(Exception fault) => fault is ServerException or ApiException or OperationCanceledException or ObjectDisposedException;

    /// <exception cref="ApiException">No server is left.</exception>
    public ServerAttempt Next(CancellationToken cancellationToken)
    {
        var bids = Untried().ConvertAll(peer => new Bid(peer, ((ServerReplica)peer.Channel).Pace.KnownTokens(prefixes)));
        if (bids.Count == 0)
            throw Refusal ?? ApiErrors.NoExperts(Failure ?? "No server of this model is ready. GET /mesh/experts says why.");
        // One that is not measured counts as the fastest, and wins a tie, so that it gets measured.
        var fastest = bids.Min(bid => bid.Replica.Pace.TokenSeconds) ?? UsualTokenSeconds;
        var (whole, mostKnown) = (prefixes is [.., var last] ? last : default, bids.Max(bid => bid.Known));
        lock (Choosing)
        {
            var best = bids.MinBy(bid => (bid.Replica.Pace.HasFailed, SecondsOf(bid), bid.Replica.Pace.TokenSeconds is not null))!;
            _tried.Add(best.Peer);
            return new(best.Peer, whole, best.Known, mayGiveUp: bids.Count > 1, time, cancellationToken);
        }

        double SecondsOf(Bid bid)
        {
            var (model, pace) = (bid.Replica.Model, bid.Replica.Pace);
            var (token, known) = (pace.TokenSeconds ?? fastest, model.IsLoaded ? bid.Known : 0);
            var seconds = (model.IsLoaded ? 0 : MinLoadSeconds + model.Bytes / LoadBytesPerSecond)
                + (whole.Tokens - known) * (pace.PromptTokenSeconds ?? token / PromptSpeedup) + UsualAnswerTokens * token * (1 + bid.Replica.Load.LastingSessions);
            // The same request again is no conversation, and must not pile up on one server.
            return known > 0 && known == mostKnown && known < whole.Tokens ? seconds * AffinityFactor : seconds;
        }
    }

    /// <param name="fault">It <see cref="IsOfServer"/>.</param>
    public void OnFailed(ServerAttempt attempt, Exception fault)
    {
        if (fault is ApiException refusal)
        {
            _refusal ??= refusal;
            return;
        }
        ((ServerReplica)attempt.Peer.Channel).Pace.OnFailed();
        Failure ??= $"The server of '{attempt.Peer.Replica.Name}' has failed. {(fault is ServerException ? fault.Message : "It has stopped answering, or was removed.")}";
    }

    private List<ExpertPeer> Untried() => _tried.Count >= MaxAttempts ? [] : [.. admitted().ExceptBy(_tried.Select(peer => peer.Replica), peer => peer.Replica)];

    /// <param name="Known">The tokens of the conversation that it has read.</param>
    private sealed record Bid(ExpertPeer Peer, int Known)
    {
        public ServerReplica Replica => (ServerReplica)Peer.Channel;
    }
}
