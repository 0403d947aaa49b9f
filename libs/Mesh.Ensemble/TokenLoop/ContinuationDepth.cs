using Mesh.Ensemble.Experts;

namespace Mesh.Ensemble.TokenLoop;

/// <summary>
/// How many tokens draft models and heads guess in one session: as many as promises the most tokens a second, given their costs and how often they
/// were right. Where none pays there is only a probe now and then.
/// </summary>
internal sealed class ContinuationDepth
{
    /// <summary>Continuations that would not pay even at this acceptance are not probed.</summary>
    private const double BestAcceptance = 0.9;

    /// <summary>A draft model stops reading at the first credit, and goes on at the second. In small pieces it never catches up.</summary>
    private const double PauseCredit = -2, ResumeCredit = 5;

    /// <summary>Where a draft model must guess what a mixture draws.</summary>
    private readonly Acceptance _mixed = new(chance: 0.7, tries: 10);

    /// <summary>Of the one expert, if it has a draft model.</summary>
    private DraftCosts? _replica;

    /// <summary>The draft model has not read the whole text yet.</summary>
    private bool _isBehind;

    private bool _isPaused;

    private Acceptance Acceptance => _replica?.Acceptance ?? _mixed;

    /// <summary>The more time drafts have lost, the less a few lucky tries count.</summary>
    private double Chance => Acceptance.Chance(doubt: _replica is null ? 0 : Math.Clamp(-1 - _replica.Credit, 0, 4) / 2);

    /// <summary>Before each round.</summary>
    public void Begin(List<Lane> lanes) => _replica = lanes is [{ Peer.Card.DraftCost: > 0 } lane] ? lane.Pace.Costs : null;

    /// <returns>0, or one more than its drafts: the first token is the one that is drawn next.</returns>
    public int Of(Lane lane, RoundCosts costs, int maxDrafts)
    {
        var mayTry = lane.Pace.Costs.Credit > 0;
        if (_isBehind)
        {
            _isPaused = lane.Pace.Costs.Credit < (_isPaused ? ResumeCredit : PauseCredit);
            return _isPaused || BestDrafts(lane, costs, maxDrafts, BestAcceptance) == 0 ? 0 : 2;
        }
        return BestDrafts(lane, costs, maxDrafts, Chance) is > 0 and var drafts ? drafts + 1
            : mayTry && Acceptance.IsProbeDue && BestDrafts(lane, costs, maxDrafts, BestAcceptance) > 0 ? 2 : 0;
    }

    /// <summary>Of so many drafts that are made already, those that pay for their verification.</summary>
    public int WorthSending(RoundCosts costs, int drafts) => BestCount(costs, drafts, Chance, drafting: 0);

    public void OnAnswered(Lane lane)
    {
        if (lane.Request.Continuation <= 1)
            return;
        Acceptance.OnProbe();
        _isBehind = lane.Reply.ContinuationCount <= 1;
    }

    /// <summary>After each round.</summary>
    public void Learn(ReadOnlySpan<int> foreseen, ReadOnlySpan<int> drawn)
    {
        Acceptance.OnTokens(drawn.Length);
        var right = foreseen.CommonPrefixLength(drawn);
        for (var i = 0; i <= right && i < Math.Min(foreseen.Length, drawn.Length); i++)
            Acceptance.Learn(i < right);
    }

    private static int BestCount(RoundCosts costs, int maxDrafts, double chance, double drafting)
    {
        Span<double> chances = stackalloc double[maxDrafts];
        chances.Fill(chance);
        return costs.BestCount(chances, drafting);
    }

    private static int BestDrafts(Lane lane, RoundCosts costs, int maxDrafts, double chance) => BestCount(costs, maxDrafts, chance, costs.Drafting(lane));
}
