using Mesh.Contracts.Experts;
using Mesh.Ensemble.Experts;
using Mesh.Features.Requests.Storage;
using Mesh.Serving.Answers;

namespace Mesh.Features.Requests.Measuring;

/// <summary>Counts the tokens of one choice. It takes no lock, and allocates nothing once every expert has answered.</summary>
/// <param name="family">Of the experts that write now.</param>
/// <param name="part">The number of the part that is written now.</param>
public sealed class ChoiceTally(Func<string> family, Func<int> part, TimeProvider time) : IChoiceObserver
{
    private const int MaxExperts = 64;

    private readonly long _begun = time.GetTimestamp();
    private readonly LatencyCounts _tokenTimes = new(), _firstToken = new();
    private readonly Dictionary<ExpertId, Votes> _votes = [];
    private int _tokens;

    public Dictionary<ExpertPeer, ReplicaTokens> Replicas { get; } = [];

    public AbsenceWatch Absences { get; } = new(time);

    /// <param name="begun">When the first of them got its slot.</param>
    /// <param name="ended">When the last one ended.</param>
    public static TokenCounts Sum(IReadOnlyList<ChoiceTally> all, DateTimeOffset begun, DateTimeOffset ended) => new(
        begun, ended, all.Sum(one => one._tokens),
        LatencyCounts.Pack(all.Select(one => one._tokenTimes)), LatencyCounts.Pack(all.Select(one => one._firstToken)),
        [
            .. all.SelectMany(one => one._votes).GroupBy(one => one.Key, one => one.Value).Select(votes => new ExpertCounts(
                votes.Key.Value, votes.Last().Family, votes.Sum(v => v.Asked), votes.Sum(v => v.Dropped), (float)votes.Sum(v => v.Weight),
                LatencyCounts.Pack(votes.Select(v => v.Times)))).OrderByDescending(expert => expert.Asked).Take(MaxExperts),
        ]);

    public void OnRound(TimeSpan elapsed, int tokens)
    {
        if (_tokens == 0)
            _firstToken.Add(time.GetElapsedTime(_begun), 1);
        else
            _tokenTimes.Add(elapsed / tokens, tokens);
        _tokens += tokens;
        Absences.OnRound(tokens);
    }

    public void OnAsked(ExpertPeer replica) => Absences.OnAsked(replica, part());

    public void OnVote(ExpertId expert, float weight, TimeSpan? answered, int tokens)
    {
        if (!_votes.TryGetValue(expert, out var votes))
            _votes[expert] = votes = new(family());
        votes.Asked += tokens;
        votes.Weight += weight * tokens;
        if (answered is { } elapsed)
            votes.Times.Add(elapsed, 1);
        else
            votes.Dropped += tokens;
    }

    /// <summary>A negative weight takes back the tokens of a server that has failed.</summary>
    public void OnWeight(ExpertPeer replica, float weight, int tokens)
    {
        Of(replica).Asked += weight < 0 ? -tokens : tokens;
        Absences.OnWritten(replica);
    }

    public void OnMixed(ExpertPeer replica, bool agrees)
    {
        var tokens = Of(replica);
        tokens.WasMixed = true;
        tokens.Disagreed += agrees ? 0 : 1;
    }

    private ReplicaTokens Of(ExpertPeer replica) => Replicas.TryGetValue(replica, out var tokens) ? tokens : Replicas[replica] = new();

    private sealed class Votes(string family)
    {
        public int Asked, Dropped;
        public double Weight;

        public string Family => family;
        public LatencyCounts Times { get; } = new();
    }
}

public sealed class ReplicaTokens
{
    public int Asked, Disagreed;
    public bool WasMixed;
}
