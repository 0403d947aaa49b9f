using Mesh.Contracts.Experts;
using Mesh.Contracts.Requests;
using Mesh.Ensemble;
using Mesh.Ensemble.Routing;
using Mesh.Pools.Experts;
using Mesh.Pools.Voting;

namespace Mesh.Pools;

/// <summary>What people's ratings say about experts.</summary>
public interface IRatings
{
    /// <summary>Whether the expert's answers are liked better than the other's, beyond chance.</summary>
    /// <param name="routing">Of their pool. It says which ratings count.</param>
    bool IsRatedAbove(RoutingSnapshot routing, ExpertId expert, ExpertId other);
}

/// <summary>Makes the <see cref="Lineup"/> of this moment from the replicas' states, people's decisions and the ratings.</summary>
internal sealed class LineupSource(ExpertDirectory experts, IPoolSource pools, IPoolRules rules, IRatings? ratings, ReplicaLookup replicas)
{
    public ModelPool Pool => pools.All[0];

    private RoutingSnapshot Routing => rules.RoutingOf(Pool, ExpertFilter.All).Current;

    private Ranking Ranking => rules.Proposed is not { } proposed ? experts.Now.Families.Lineup.Ranking
        : new(experts.Now.Families.Candidates.Where(one => !experts.IsOnTrial(one.Id) || rules.Admits(Pool, one.Id)), proposed.Voters);

    /// <param name="admitted">The replicas that a session's side of a canary may use. Null: those of the control.</param>
    public Lineup Current(ExpertFilter? admitted = null) => new(Ranking, name => CanAnswer(name, admitted), Learn);

    /// <summary>An expert that is only being tried is not missed.</summary>
    /// <inheritdoc cref="Lineup.FallbackFor"/>
    public FallbackReport? FallbackOf(Lineup lineup) =>
        lineup.FallbackFor(lineup.Succession.FirstOrDefault(one => rules.Admits(Pool, one.Id) || !rules.MayAnswer(Pool, one.Id)));

    /// <summary>A leader whose worker has died is mostly back in seconds. It gets half of the grace, and its fallback the rest.</summary>
    private bool CanAnswer(ExpertId name, ExpertFilter? admitted) => replicas.Of(name).Any(replica =>
        (admitted?.Admits(name, replica.Id) ?? rules.Admits(Pool, replica.Id))
        && (replicas.IsAvailable(replica) || (experts.TimeWithoutWorker(replica.Id) is { } away && away < Routing.Options.NoExpertGrace / 2)));

    private Learned Learn()
    {
        var routing = Routing;
        return new(
            routing.Options.Gate == GateKind.Learned && !rules.AnswersAlone(Pool),
            routing.GateModel?.Tokenizer == Pool.Fingerprint ? routing.GateModel : null,
            (expert, leader) => ratings?.IsRatedAbove(routing, expert, leader) == true);
    }
}
